package io.scrimplb.membership.transport;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Objects;
import java.util.regex.Pattern;
import org.jgroups.conf.ClassConfigurator;
import org.junit.jupiter.api.Test;

/** Our short tables must give each type the number that JGroups does, or members of two versions would not understand each other. */
class TypeTablesTest {
    private static final Pattern ENTRY = Pattern.compile("<class\\s+id=\"(\\d+)\"\\s+name=\"([^\"]+)\"");

    @Test
    void typesHaveTheNumbersOfJGroups() throws IOException {
        assertThat(entries(SafeMessages.MAGIC_NUMBERS))
                .isNotEmpty()
                .isSubsetOf(entries(ClassConfigurator.MAGIC_NUMBER_FILE));
    }

    @Test
    void protocolsHaveTheNumbersOfJGroups() throws IOException {
        assertThat(entries(SafeMessages.PROTOCOL_IDS))
                .isNotEmpty()
                .isSubsetOf(entries(ClassConfigurator.PROTOCOL_ID_FILE));
    }

    private static List<String> entries(String resource) throws IOException {
        try (InputStream in = Objects.requireNonNull(ClassLoader.getSystemResourceAsStream(resource))) {
            return ENTRY.matcher(new String(in.readAllBytes(), StandardCharsets.UTF_8))
                    .results()
                    .map(entry -> entry.group(1) + " " + entry.group(2))
                    .toList();
        }
    }
}
