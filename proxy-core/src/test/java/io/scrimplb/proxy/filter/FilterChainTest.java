package io.scrimplb.proxy.filter;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.scrimplb.proxy.http.RequestPath;
import io.scrimplb.proxy.spec.Condition;
import io.scrimplb.proxy.spec.ConditionalSpec;
import io.scrimplb.proxy.spec.FilterSpec;
import io.scrimplb.proxy.spec.HeaderEditSpec;
import io.scrimplb.proxy.spec.HeadersSpec;
import io.scrimplb.proxy.spec.RateLimitSpec;
import io.scrimplb.proxy.spec.RewriteSpec;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

final class FilterChainTest {
    /** Removes headers x0, x1 and so on. */
    private static FilterSpec removing(int from, int to) {
        List<String> names = IntStream.range(from, to).mapToObj(i -> "x" + i).toList();
        return new HeadersSpec(new HeaderEditSpec(Map.of(), Map.of(), names), HeaderEditSpec.NONE);
    }

    @Test
    void aFilterThatIsListedTwiceRunsTwice() {
        RequestFilter filter = request -> null;

        FilterChain chain = requireNonNull(FilterChain.compile(List.of(filter, filter), null, new ClientRates()));

        assertThat(chain.size()).isEqualTo(2);
    }

    /** With one state for both, each request would count twice. */
    @Test
    void equalRateLimitsEachKeepTheirOwnStateOverASwap() {
        FilterSpec limit = new RateLimitSpec(1, Duration.ofHours(1), 1, "");
        ClientRates rates = new ClientRates();
        FilterChain before = requireNonNull(FilterChain.compile(List.of(limit, limit), null, rates));

        FilterChain after = requireNonNull(FilterChain.compile(List.of(removing(0, 1), limit, limit), before, rates));

        assertThat(after.get(1)).isSameAs(before.get(0));
        assertThat(after.get(2)).isSameAs(before.get(1)).isNotSameAs(after.get(1));
    }

    @Test
    void loadBalancersAgreeOnTheirLimitsAndTellApplicationsConditionsAndCopiesApart() {
        FilterSpec limit = new RateLimitSpec(1, Duration.ofHours(1));
        FilterSpec conditional = new ConditionalSpec(Condition.ALWAYS, List.of(), limit);
        List<Long> blog = limitIds("blog", limit, limit, conditional);

        assertThat(blog).hasSize(3).doesNotHaveDuplicates().doesNotContainAnyElementsOf(limitIds("shop", limit));
        assertThat(limitIds("blog", conditional, removing(0, 1), limit)).containsExactly(blog.get(2), blog.get(0));
    }

    private static List<Long> limitIds(String application, FilterSpec... specs) {
        ClientRates rates = new ClientRates();
        rates.share(new byte[16], () -> {});
        List<Long> ids = new ArrayList<>();
        requireNonNull(FilterChain.compile(application, List.of(specs), List.of(), null, rates))
                .forEachRateLimit(limit -> ids.add(limit.id()));
        return ids;
    }

    @Test
    void theHeadersThatAllFiltersOfARouteChangeAreLimited() {
        int most = FilterChain.MAX_HEADER_EDITS;
        List<FilterSpec> fine = List.of(removing(0, most / 2), removing(most / 2, most));
        assertThat(FilterChain.compile(fine, null, new ClientRates())).isNotNull();

        List<FilterSpec> tooMany = List.of(removing(0, most / 2), removing(most / 2, most + 1));

        assertThatThrownBy(() -> FilterChain.compile(tooMany, null, new ClientRates()))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("more than 100 headers");
        assertThat(FilterChain.fault(removing(0, most + 1))).contains("more than 100 headers");
    }

    @Test
    void aRewriteCannotPutALineBreakOrABlankIntoTheHost() {
        for (String host : List.of("a.test\r\nX-Admin: 1", "a b")) {
            assertThat(FilterChain.fault(new RewriteSpec(List.of(), false, "", host)))
                    .contains("host");
        }
    }

    @Test
    void aFilterCannotInventTheAddressOfTheClient() {
        assertThat(FilterChain.fault(setting("X-Real-IP", "10.0.0.1"))).contains("identifies the client");
        assertThat(FilterChain.fault(setting("X-Real-IP", ValueTemplate.CLIENT)))
                .isNull();
    }

    @Test
    void theHeadersThatAFilterWritesAreLimited() {
        assertThat(FilterChain.fault(setting("X", "a".repeat(4096)))).contains("longer than 4 KiB");
    }

    private static FilterSpec setting(String name, String value) {
        return new HeadersSpec(new HeaderEditSpec(Map.of(name, value), Map.of(), List.of()), HeaderEditSpec.NONE);
    }

    @Test
    void theRewrittenFormsOfProtectedPathsAreLimitedInSize() {
        List<String> none = List.of();
        List<String> paths = IntStream.range(0, 500).mapToObj(i -> "/" + i).toList();
        FilterSpec limit = new ConditionalSpec(
                new Condition(none, paths, none, none, none, none, Map.of()),
                List.of(),
                new RateLimitSpec(1, Duration.ofHours(1)));

        assertThat(FilterChain.fault(limit, new RewriteSpec(none, false, "/short", "")))
                .isNull();
        assertThat(FilterChain.fault(limit, new RewriteSpec(none, false, "/long".repeat(800), "")))
                .contains("more than 2 MiB");
    }

    @Test
    void overlappingSuffixesAreFoundInAnyOrderAndCase() {
        Random random = new Random(1);
        List<String> none = List.of();
        for (int round = 0; round < 3000; round++) {
            List<String> words = new ArrayList<>();
            while (words.size() < 9) {
                words.add(Integer.toString(random.nextInt(200), 4)
                        .replace('0', 'a')
                        .replace('1', 'A'));
            }
            String path = "/" + words.remove(0);
            Condition condition = new Condition(none, none, none, words, none, none, Map.of());
            for (ConditionMatcher.Reading reading : ConditionMatcher.Reading.values()) {
                boolean anyCase = reading == ConditionMatcher.Reading.BROAD;
                assertThat(new ConditionMatcher(condition, reading, false).fitsSuffix(RequestPath.of(path)))
                        .as("%s %s %s", reading, path, words)
                        .isEqualTo(words.stream()
                                .anyMatch(word -> path.regionMatches(
                                        anyCase, path.length() - word.length(), word, 0, word.length())));
            }
        }
    }
}
