package io.scrimplb.io;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class UntrustedTextTest {
    @ParameterizedTest
    @ValueSource(ints = {0, '\n', '\r', 0x1b, 0x7f, 0x85, 0x9b, 0x2028, 0x2029, 0x202e, 0xd800, 0xe0001})
    void noFormKeepsACharacterThatCanMisleadTheReader(int point) {
        String text = "a" + Character.toString(point) + "b";

        assertThat(UntrustedText.printable(text)).isEqualTo("a?b");
        assertThat(UntrustedText.ascii(text)).isEqualTo("a?b");
        assertThat(UntrustedText.excerpt(text, 10)).isEqualTo("a?b");
        assertThat(UntrustedText.oneLine(text)).isEqualTo("a b");
        assertThat(UntrustedText.identifier(text)).isEqualTo("a_b");
    }

    @Test
    void eachFormKeepsWhatItsDestinationCanCarry() {
        String text = " Zoë;  $x…";

        assertThat(UntrustedText.printable(text)).isEqualTo(text);
        assertThat(UntrustedText.ascii(text)).isEqualTo(" Zo?;  $x?");
        assertThat(UntrustedText.excerpt(text, 10)).isEqualTo(" Zo?;  $x…");
        assertThat(UntrustedText.oneLine(text)).isEqualTo("Zoë; $x…");
        assertThat(UntrustedText.identifier(text, 9)).isEqualTo("_Zo_____x");
    }

    @Test
    void shortenedTextFitsItsLimitAndIsValidUnicode() {
        assertThat(UntrustedText.shorten("abcd", 4)).isEqualTo("abcd");
        assertThat(UntrustedText.shorten("abcde", 4)).isEqualTo("abc…");
        assertThat(UntrustedText.shorten("ab😀e", 4)).isEqualTo("ab…");
    }
}
