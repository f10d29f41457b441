package io.scrimplb.proxy.filter;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.proxy.spec.Condition;
import io.scrimplb.proxy.spec.ConditionalSpec;
import io.scrimplb.proxy.spec.FilterSpec;
import io.scrimplb.proxy.spec.RespondSpec;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class SubstringSearchTest {
    private final Random random = new Random(1);

    private String text(String alphabet, int length) {
        return random.ints(length, 0, alphabet.length())
                .mapToObj(i -> alphabet.substring(i, i + 1))
                .collect(Collectors.joining());
    }

    @Test
    void itAgreesWithStringContains() {
        for (int round = 0; round < 2000; round++) {
            List<String> parts = Stream.generate(() -> text("ab", 5 + random.nextInt(70)))
                    .limit(8)
                    .toList();
            String sent = text("aaabbbA\u00e1", 30)
                    + parts.get(round % 8).substring(random.nextInt(3))
                    + text("ab", round % 3);
            var search = new SubstringSearch(
                    parts.stream().map(part -> "*" + part + "*").toList(), false);

            assertThat(search.isFoundIn(sent))
                    .as(parts + sent)
                    .isEqualTo(parts.stream().anyMatch(sent::contains));
        }
    }

    @Test
    void theTotalLengthForOneRouteIsLimited() {
        FilterSpec largest = refusing("*" + "a".repeat(FilterChain.MAX_SUBSTRING_CHARS) + "*");

        assertThat(FilterChain.fault(largest)).isNull();
        assertThat(FilterChain.fault(largest, refusing("*b*"))).contains("* at both ends");
    }

    private static FilterSpec refusing(String value) {
        List<String> any = List.of();
        return new ConditionalSpec(
                new Condition(any, any, any, any, any, any, Map.of("A", List.of(value))),
                List.of(),
                new RespondSpec(403, "", RespondSpec.PLAIN_TEXT, ""));
    }
}
