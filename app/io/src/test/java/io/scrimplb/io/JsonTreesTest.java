package io.scrimplb.io;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.StreamReadConstraints;
import com.fasterxml.jackson.core.StreamReadFeature;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.testing.TestSize;
import java.nio.charset.StandardCharsets;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class JsonTreesTest {
    private static final int CHANGES = TestSize.of(5_000, 20_000);

    private final JsonTrees trees = new JsonTrees();
    private final JsonMapper reference = JsonMapper.builder(JsonFactory.builder()
                    .enable(StreamReadFeature.STRICT_DUPLICATE_DETECTION)
                    .build())
            .enable(DeserializationFeature.FAIL_ON_TRAILING_TOKENS)
            .build();

    private static final String SAMPLE = "{\"a\":[1,-2147483649,92233720368547758070,1.5,1e300,-0.0,0.1],"
            + "\"text\":\"\\u00e4\\n\\\"\u20ac\ud83d\ude00\",\"b\":{\"c\":{},\"d\":[[],[{}]]},\"yes\":true,\"no\":false,\"none\":null}";

    @ParameterizedTest
    @ValueSource(strings = {SAMPLE, "", " ", "null", "7", "\"a\"", "[]", "{}", "[1] ", "{\"a\":1,\"b\":{\"a\":2}}"})
    void readsAndWritesLikeTheMapper(String json) throws Exception {
        JsonNode tree = trees.readTree(json);

        assertThat(tree).isEqualTo(reference.readTree(json));
        assertThat(trees.readTree(json.getBytes(StandardCharsets.UTF_8))).isEqualTo(tree);
        if (!tree.isMissingNode()) {
            assertThat(trees.writeValueAsString(tree)).isEqualTo(reference.writeValueAsString(tree));
            assertThat(trees.writeValueAsBytes(tree)).isEqualTo(reference.writeValueAsBytes(tree));
        }
    }

    @Test
    void acceptsExactlyWhatTheMapperAccepts() {
        long seed = Long.getLong("scrimp.test.seed", 1);
        Random random = new Random(seed);
        for (int i = 0; i < CHANGES; i++) {
            StringBuilder json = new StringBuilder(SAMPLE);
            for (int change = random.nextInt(3); change >= 0; change--) {
                int at = random.nextInt(json.length());
                json.replace(at, at + random.nextInt(2), "" + SAMPLE.charAt(random.nextInt(SAMPLE.length())));
            }
            assertThat(read(trees::readTree, json.toString()))
                    .as("seed %d: %s", seed, json)
                    .isEqualTo(read(reference::readTree, json.toString()));
        }
    }

    private interface Reader {
        JsonNode read(String json) throws JsonProcessingException;
    }

    /** Null if it is refused. */
    private static JsonNode read(Reader reader, String json) {
        try {
            return reader.read(json);
        } catch (JsonProcessingException refused) {
            return null;
        }
    }

    @Test
    void writesBytesInBase64LikeTheMapper() throws Exception {
        ObjectNode tree = trees.createObjectNode().put("bytes", new byte[] {-1, 0, 1, 62, 63});

        assertThat(trees.writeValueAsString(tree)).isEqualTo(reference.writeValueAsString(tree));
    }

    @Test
    void keepsToTheLimitsOfTheCaller() {
        JsonTrees shallow =
                new JsonTrees(StreamReadConstraints.builder().maxNestingDepth(2).build());

        assertThatThrownBy(() -> shallow.readTree("[[[]]]")).isInstanceOf(JsonProcessingException.class);
        assertThatThrownBy(() -> trees.readTree("[".repeat(100_000))).isInstanceOf(JsonProcessingException.class);
    }
}
