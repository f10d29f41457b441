package io.scrimplb.app.routing.registry;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.routing.registry.Rivals.Rival;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

final class RivalsTest {
    @Test
    void savedNamesAndMarksAreToldApartAndWrittenAsTheyWereRead() {
        List<String> saved = List.of(
                "a1/b2//web1-x", "a1/b2/c3/static/shop", "a1/b2/c3@17/web1-x", "blog@a.example.com:443", "shop");

        Rivals rivals = new Rivals(saved.stream().map(Rival::parse).toList(), List.of(), Map.of());

        assertThat(rivals.waitingApplications()).containsExactly("blog@a.example.com:443", "shop");
        assertThat(rivals.waiting()).map(Rival::text).isEqualTo(saved);
    }
}
