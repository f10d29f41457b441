package io.scrimplb.app.routing.registry;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.membership.Claims;
import io.scrimplb.membership.PortRange;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The token that the guide to trees creates for a child. */
class TreeTokenTest {
    /** The top serves applications on port 443. A level below it has no certificates, and serves them on port 80. */
    @ParameterizedTest
    @ValueSource(ints = {443, 80})
    void itWorksAtEveryLevel(int port) throws Exception {
        Matcher ports = Pattern.compile("token create .*--ports (\\S+)")
                .matcher(Files.readString(Path.of("docs/how-to/larger-fleets/trees.md")));
        assertThat(ports.find()).isTrue();
        List<PortRange> allowed = Stream.of(ports.group(1).split(",", -1))
                .map(text -> PortRange.of(Integer.parseInt(text)))
                .toList();
        TestCluster cluster = new TestCluster();

        cluster.limited(
                "child",
                new Claims(List.of("*.example.com"), allowed),
                TestCluster.httpAt(port, "blog", "blog.example.com"));

        assertThat(cluster.routes()).containsExactly(port + " blog.example.com / blog");
    }
}
