package io.scrimplb.proxy.spec;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/** Compares the check of hosts with their grammar. */
class HostSyntaxTest {
    private static final String LABEL = "[a-z0-9_]([a-z0-9_-]*[a-z0-9_])?";
    private static final Pattern HOST =
            Pattern.compile("\\*|(\\*\\.)?" + LABEL + "(\\." + LABEL + ")*|\\[[0-9a-f:.]+]");

    private final List<String> misjudged = new ArrayList<>();

    private void judge(String text, String alphabet, int further) {
        if (SpecValidator.isHost(text) != HOST.matcher(text).matches()) {
            misjudged.add(text);
        }
        for (int i = 0; further > 0 && i < alphabet.length(); i++) {
            judge(text + alphabet.charAt(i), alphabet, further - 1);
        }
    }

    @Test
    void everyShortTextIsAHostExactlyIfTheGrammarSaysSo() {
        judge("", "a-.*[]", 6);

        assertThat(misjudged).isEmpty();
    }

    @Test
    void everyCharacterIsAllowedExactlyWhereTheGrammarSaysSo() {
        for (char one = 0; one < 512; one++) {
            judge(String.valueOf(one), "a.", 2);
            judge("a" + one, "a.", 2);
        }

        assertThat(misjudged).isEmpty();
    }
}
