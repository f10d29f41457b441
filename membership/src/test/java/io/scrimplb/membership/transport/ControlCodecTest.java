package io.scrimplb.membership.transport;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import io.scrimplb.membership.Role;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.Random;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

class ControlCodecTest {
    private static final ControlMessage.Self SELF = new ControlMessage.Self(
            UUID.fromString("00000000-0000-4000-8000-00000000000a"),
            Role.BACKEND,
            "wéb \"1\"",
            new InetSocketAddress("10.1.2.3", 9_999));
    private static final String MEMBER =
            "{\"id\":\"00000000-0000-4000-8000-00000000000a\",\"role\":\"lb\",\"name\":\"x\",\"address\":\"::1\",\"port\":1}";

    private ControlMessage decode(String text) throws BadFrameException {
        byte[] bytes = text.getBytes(StandardCharsets.UTF_8);
        return ControlCodec.decode(bytes, 0, bytes.length);
    }

    private ControlMessage again(ControlMessage control) throws BadFrameException {
        byte[] bytes = ControlCodec.encode(control);
        assertThat(bytes.length).isLessThanOrEqualTo(ControlCodec.MAX_BYTES);
        return ControlCodec.decode(bytes, 0, bytes.length);
    }

    @Test
    void helloIsDecodedAsEncoded() throws Exception {
        ControlMessage.Hello hello = new ControlMessage.Hello(new ProtocolVersions(1, 3), "ein \u00e4 Cluster", SELF);
        assertThat(again(hello)).isEqualTo(hello);
    }

    @Test
    void welcomeIsDecodedAsEncodedWithAndWithoutCertificate() throws Exception {
        assertThat(again(new ControlMessage.Welcome(1, SELF, null)))
                .isEqualTo(new ControlMessage.Welcome(1, SELF, null));
        byte[] certificate = new byte[1_024];
        new Random(1).nextBytes(certificate);
        ControlMessage.Welcome read = (ControlMessage.Welcome) again(new ControlMessage.Welcome(2, SELF, certificate));
        assertThat(read.certificate()).isEqualTo(certificate);
        assertThat(read.self()).isEqualTo(SELF);
    }

    @ParameterizedTest
    @EnumSource(RefusalReason.class)
    void refusalIsDecodedAsEncoded(RefusalReason reason) throws Exception {
        assertThat(again(new ControlMessage.Refused(reason, "detail")))
                .isEqualTo(new ControlMessage.Refused(reason, "detail"));
    }

    @Test
    void goodbyeIsDecodedAsEncoded() throws Exception {
        assertThat(again(new ControlMessage.Goodbye())).isEqualTo(new ControlMessage.Goodbye());
    }

    @Test
    void unknownFieldsAreIgnoredAndUnknownReasonsAreKept() throws Exception {
        assertThat(decode("{\"type\":\"goodbye\",\"mood\":{\"a\":[1,{}]}}")).isEqualTo(new ControlMessage.Goodbye());
        assertThat(decode("{\"type\":\"refused\",\"reason\":\"full\\nmoon\"}"))
                .isEqualTo(new ControlMessage.Refused(RefusalReason.NOT_GRANTED, "full?moon"));
        assertThat(decode("{\"type\":\"welcome\",\"version\":1,\"later\":1.5,\"member\":" + MEMBER + "}"))
                .isInstanceOf(ControlMessage.Welcome.class);
    }

    @Test
    void aMemberThatMayForwardAForgedScriptContextCannotJoin() {
        ProtocolVersions older = new ProtocolVersions(3, 3);

        assertThat(ProtocolVersions.OWN.compatibleWith(older)).isFalse();
    }

    @ParameterizedTest
    @ValueSource(strings = {"5.5.7", "5.5", "5.6.0"})
    void aMemberOfTheFirstReleaseCanJoinWhicheverJGroupsItNames(String jgroups) throws Exception {
        var hello = (ControlMessage.Hello) decode("{\"type\":\"hello\",\"versions\":[5,5],\"stream\":\"" + jgroups
                + "\",\"cluster\":\"scrimp\",\"member\":" + MEMBER + "}");

        assertThat(ProtocolVersions.OWN.compatibleWith(hello.versions())).isTrue();
    }

    @Test
    void helloNamesTheMessageFormatThatTheFirstReleaseRequires() {
        byte[] hello = ControlCodec.encode(new ControlMessage.Hello(ProtocolVersions.OWN, "scrimp", SELF));

        assertThat(new String(hello, StandardCharsets.UTF_8)).contains("\"stream\":\"5.5\"");
    }

    @Test
    void detailIsSafeForOneLine() throws Exception {
        ControlMessage.Refused refused = (ControlMessage.Refused) decode(
                "{\"type\":\"refused\",\"reason\":\"itself\",\"detail\":\"a\\u001b[2Jb" + "c".repeat(1_000) + "\"}");
        assertThat(refused.detail()).startsWith("a?[2Jbc").hasSizeLessThan(310);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "",
                " ",
                "null",
                "[]",
                "7",
                "{}",
                "{\"type\":7}",
                "{\"type\":\"song\"}",
                "{\"type\":\"goodbye\"}{}",
                "{\"type\":\"goodbye\",\"type\":\"goodbye\"}",
                "{\"type\":\"goodbye\",\"a\":{\"a\":{\"a\":{\"a\":{}}}}}",
                "{\"type\":\"goodbye\",\"n\":1234567890123456789012345}",
                "{\"type\":\"hello\"}",
                "{\"type\":\"refused\"}",
                "{\"type\":\"welcome\",\"version\":1}",
                "{\"type\":\"welcome\",\"version\":1,\"member\":[]}",
                "{\"type\":\"welcome\",\"version\":\"1\",\"member\":" + MEMBER + "}",
                "{\"type\":\"welcome\",\"version\":1.0,\"member\":" + MEMBER + "}",
                "{\"type\":\"welcome\",\"version\":2147483648,\"member\":" + MEMBER + "}",
                "{\"type\":\"welcome\",\"version\":1,\"certificate\":\"!\",\"member\":" + MEMBER + "}",
                "{\"type\":\"hello\",\"versions\":[1],\"stream\":\"s\",\"cluster\":\"c\",\"member\":" + MEMBER + "}",
                "{\"type\":\"hello\",\"versions\":[1,{}],\"stream\":\"s\",\"cluster\":\"c\",\"member\":" + MEMBER + "}",
                "{\"type\":\"hello\",\"versions\":{\"0\":1,\"1\":1},\"stream\":\"s\",\"cluster\":\"c\",\"member\":"
                        + MEMBER + "}",
                "\u0000"
            })
    void othersAreBad(String text) {
        assertThatExceptionOfType(BadFrameException.class).isThrownBy(() -> decode(text));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "\"port\":0", "\"port\":65536", "\"port\":-1", "\"port\":\"1\"", "\"address\":\"localhost\"",
                "\"address\":\"1.2.3\"", "\"address\":\"\"", "\"role\":\"root\"", "\"role\":null", "\"name\":1",
                "\"id\":\"1-1-1-1-1\"", "\"id\":\"00000000-0000-4000-8000-00000000000A\"", "\"id\":\"\""
            })
    void membersThatAreNoneAreBad(String field) {
        String name = field.substring(0, field.indexOf(':'));
        String changed =
                MEMBER.replaceFirst(name + ":(\"[^\"]*\"|[0-9]+)", java.util.regex.Matcher.quoteReplacement(field));
        assertThat(changed).isNotEqualTo(MEMBER);
        assertThatExceptionOfType(BadFrameException.class)
                .isThrownBy(() -> decode("{\"type\":\"welcome\",\"version\":1,\"member\":" + changed + "}"));
    }

    @Test
    void longOnesAreBad() {
        assertThatExceptionOfType(BadFrameException.class)
                .isThrownBy(() -> decode("{\"type\":\"goodbye\"" + " ".repeat(ControlCodec.MAX_BYTES) + "}"));
        assertThatExceptionOfType(BadFrameException.class)
                .isThrownBy(() -> decode("{\"type\":\"goodbye\",\"a\":\"" + "b".repeat(6 * 1024 + 1) + "\"}"));
        assertThatExceptionOfType(BadFrameException.class)
                .isThrownBy(() -> decode("{\"type\":\"hello\",\"versions\":[1,1],\"stream\":\"s\",\"cluster\":\""
                        + "c".repeat(ControlCodec.CLUSTER_CHARS + 1) + "\",\"member\":" + MEMBER + "}"));
    }
}
