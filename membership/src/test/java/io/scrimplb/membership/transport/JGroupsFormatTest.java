package io.scrimplb.membership.transport;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import java.io.IOException;
import java.io.InputStream;
import java.util.HexFormat;
import java.util.Objects;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jgroups.Message;
import org.jgroups.MessageFactory;
import org.jgroups.Version;
import org.jgroups.View;
import org.jgroups.protocols.Discovery;
import org.jgroups.protocols.pbcast.GMS;
import org.jgroups.protocols.pbcast.JoinRsp;
import org.jgroups.util.ByteArray;
import org.jgroups.util.ByteArrayDataInputStream;
import org.jgroups.util.ByteArrayDataOutputStream;
import org.jgroups.util.Digest;
import org.jgroups.util.Tuple;
import org.jgroups.util.Util;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Pins the format of JGroups' messages, because members of neighbouring releases must understand each other.
 *
 * <p>JGroups promises that only for versions with the same major and minor number, and nothing checks it at run time
 * (see {@link ProtocolVersions}). To move to another minor version:
 *
 * <ol>
 *   <li>Make the recorded frames pass. Never record them again, since they are what released members send.
 *   <li>Run a cluster of the new build and the last release, with each as the coordinator. Let members join, leave
 *       and merge, because equal bytes do not prove equal behaviour.
 *   <li>Change {@link #REVIEWED}.
 * </ol>
 */
final class JGroupsFormatTest {
    static {
        SafeMessages.install();
    }

    private static final String REVIEWED = "5.5";
    private static final Pattern TYPE = Pattern.compile("[A-Z][A-Z_]{2,}");
    private static final HexFormat HEX = HexFormat.of();

    /** Gives access to the method with which GMS writes a view. */
    private static final class ViewWriter extends GMS {
        static ByteArray write(Tuple<View, Digest> content) {
            return marshal(content.val1(), content.val2());
        }
    }

    @Test
    void theMinorVersionOfJGroupsHasBeenReviewed() {
        assertThat(Version.printVersion())
                .as("the version of JGroups; the comment of this test class says how to upgrade it")
                .startsWith(REVIEWED + ".");
    }

    static Stream<Arguments> recordedFrames() throws IOException {
        try (InputStream in =
                Objects.requireNonNull(JGroupsFormatTest.class.getResourceAsStream("/released-frames.txt"))) {
            return new String(in.readAllBytes(), UTF_8)
                    .lines()
                    .filter(line -> !line.startsWith("#"))
                    .map(line -> line.split(" ", 2))
                    .map(parts -> arguments(parts[0], parts[1]));
        }
    }

    @ParameterizedTest(name = "{0}")
    @MethodSource("recordedFrames")
    void aReleasedFrameKeepsItsMeaningAndItsBytes(String kind, String hex) throws Exception {
        byte[] frame = HEX.parseHex(hex);
        var in = new ByteArrayDataInputStream(frame, 1, frame.length);
        Message message = MessageFactory.create(in.readShort());
        message.readFrom(in);

        assertThat(kindOf(message)).isEqualTo(kind);
        if (message.hasArray() && message.getLength() > 0) {
            message.setArray(rewrittenPayload(kind, message));
        }
        // The first byte is ours, and depends on the destination.
        assertThat(HEX.formatHex(RawPeer.content(message)).substring(2)).isEqualTo(hex.substring(2));
    }

    /** Names the headers and their types, such as {@code GmsHeader:JOIN_REQ+UnicastHeader3:DATA}. */
    private static String kindOf(Message message) {
        return message.getHeaders().values().stream()
                .map(header -> header.getClass().getSimpleName()
                        + TYPE.matcher(header.toString())
                                .results()
                                .findFirst()
                                .map(type -> ":" + type.group())
                                .orElse(""))
                .sorted()
                .collect(Collectors.joining("+"));
    }

    /** Reads and writes a payload as the protocol that receives it does. */
    private static ByteArray rewrittenPayload(String kind, Message message) throws Exception {
        byte[] bytes = message.getArray();
        int offset = message.getOffset();
        int length = message.getLength();
        var in = new ByteArrayDataInputStream(bytes, offset, length);
        var out = new ByteArrayDataOutputStream(length);
        switch (kind.split("\\+", 2)[0]) {
            case "GmsHeader:VIEW",
                    "GmsHeader:INSTALL_MERGE_VIEW",
                    "GmsHeader:MERGE_RSP",
                    "GmsHeader:GET_DIGEST_RSP" -> {
                return ViewWriter.write(GMS._readViewAndDigest(bytes, offset, length));
            }
            case "PingHeader:GET_MBRS_REQ", "PingHeader:GET_MBRS_RSP" -> {
                return Discovery.marshal(Discovery.deserialize(bytes, offset, length));
            }
            case "GmsHeader:JOIN_RSP" -> Util.writeStreamable(Util.readStreamable(JoinRsp::new, in), out);
            case "GmsHeader:MERGE_REQ" -> Util.writeAddresses(Util.readAddresses(in), out);
            case "MergeHeader:VIEW_RSP" -> Util.writeStreamable(Util.readStreamable(View::new, in), out);
            // The remaining payloads are ours.
            default -> out.write(bytes, offset, length);
        }
        return out.getBuffer();
    }
}
