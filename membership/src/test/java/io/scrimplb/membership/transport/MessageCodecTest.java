package io.scrimplb.membership.transport;

import static org.assertj.core.api.Assertions.assertThatNoException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Named.named;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import io.scrimplb.membership.CredentialRef;
import io.scrimplb.membership.Role;
import io.scrimplb.membership.trust.Grant;
import io.scrimplb.testing.Hellos;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.util.UUID;
import java.util.stream.Stream;
import org.jgroups.BytesMessage;
import org.jgroups.Header;
import org.jgroups.Message;
import org.jgroups.ObjectMessage;
import org.jgroups.conf.ClassConfigurator;
import org.jgroups.protocols.FD_ALL3;
import org.jgroups.protocols.FRAG2;
import org.jgroups.protocols.FailureDetection.HeartbeatHeader;
import org.jgroups.protocols.FragHeader;
import org.jgroups.protocols.PingHeader;
import org.jgroups.protocols.TCPPING;
import org.jgroups.protocols.VERIFY_SUSPECT2;
import org.jgroups.util.ByteArrayDataInputStream;
import org.jgroups.util.ByteArrayDataOutputStream;
import org.jgroups.util.SeqnoList;
import org.jgroups.util.Util;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** The limits that keep a message from making JGroups allocate or instantiate what its sender wants. */
final class MessageCodecTest {
    static {
        SafeMessages.install();
    }

    private static final RemoteMember FROM = member(1);
    private static final byte[] NO_FLAGS = new byte[3];

    static Stream<Arguments> messagesOnBothSidesOfALimit() throws Exception {
        byte[] heartbeat = header(FD_ALL3.class, new HeartbeatHeader());
        byte[] fragment = header(FRAG2.class, new FragHeader());
        byte[] empty = message(Message.EMPTY_MSG, 0);
        return Stream.of(
                limit("a payload of 2 GiB", payload(4, 4), payload(Integer.MAX_VALUE, 4)),
                limit("a payload of 100 MB", payload(0, 0), payload(100_000_000, 4)),
                limit("a negative payload", payload(-1, 0), payload(-2, 0)),
                limit("an unknown kind of recipient", changed(empty, 0, 1), changed(empty, 0, 2)),
                limit("addresses", empty, changed(empty, 3, 2)),
                limit("32,767 headers", empty, message(Message.EMPTY_MSG, Short.MAX_VALUE)),
                limit(
                        "a repeated header",
                        message(Message.EMPTY_MSG, 2, heartbeat, fragment),
                        message(Message.EMPTY_MSG, 3, heartbeat, fragment, heartbeat)),
                limit(
                        "the header of another protocol",
                        message(Message.EMPTY_MSG, 1, heartbeat),
                        message(Message.EMPTY_MSG, 1, header(FD_ALL3.class, new FragHeader()))),
                limit("an unused type of message", empty, message(Message.LONG_MSG, 0, new byte[9])),
                limit("nested messages", empty, message(Message.COMPOSITE_MSG, 0, new byte[9])),
                limit("a long list of missing messages", missing(16_384), missing(16_385)),
                limit("a list of missing messages without bits", missing(1), changed(missing(1), 14, 0)),
                limit("more discovered members than fit", discovered(2, 12), discovered(3, 17)),
                limit("a negative number of discovered members", discovered(0, 0), discovered(-1, 12)),
                limit("a sign of life for another member", alive(FROM), alive(member(2))));
    }

    @ParameterizedTest
    @MethodSource("messagesOnBothSidesOfALimit")
    void aMessageBeyondALimitIsRefusedBeforeMemoryIsAllocatedForIt(byte[] refused, byte[] accepted) {
        assertThatNoException().isThrownBy(() -> MessageCodec.read(FROM, accepted));
        Allocation.bounded(
                100_000,
                1,
                refused.length,
                () -> assertThatThrownBy(() -> MessageCodec.read(FROM, refused)).isInstanceOf(BadFrameException.class));
    }

    private static Arguments limit(String name, byte[] accepted, byte[] refused) {
        return arguments(named(name, refused), named("its valid counterpart", accepted));
    }

    private static RemoteMember member(int number) {
        var self = new ControlMessage.Self(
                new UUID(0, number), Role.BACKEND, "web", new InetSocketAddress("192.0.2.1", 9_999));
        return RemoteMember.of(self, Grant.FULL, CredentialRef.NONE, null);
    }

    private static byte[] message(short type, int headers, byte[]... rest) {
        return Hellos.join(new byte[1], Hellos.numbers(type), NO_FLAGS, Hellos.numbers(headers), Hellos.join(rest));
    }

    private static byte[] header(Class<?> protocol, Header header) throws IOException {
        return Hellos.join(
                Hellos.numbers(ClassConfigurator.getProtocolId(protocol), header.getMagicId()),
                Util.streamableToByteBuffer(header));
    }

    private static byte[] counted(int claimed, int bytes) {
        return ByteBuffer.allocate(Integer.BYTES + bytes).putInt(claimed).array();
    }

    private static byte[] payload(int claimed, int bytes) {
        return message(Message.BYTES_MSG, 0, counted(claimed, bytes));
    }

    private static byte[] missing(int bits) {
        return RawPeer.content(new ObjectMessage(null, new SeqnoList(bits)));
    }

    private static byte[] discovered(int claimed, int bytes) {
        return RawPeer.content(new BytesMessage(null, counted(claimed, bytes))
                .putHeader(ClassConfigurator.getProtocolId(TCPPING.class), new PingHeader(PingHeader.GET_MBRS_RSP)));
    }

    private static byte[] alive(RemoteMember member) throws Exception {
        var out = new ByteArrayDataOutputStream(128);
        out.writeShort(2);
        Util.writeAddress(member.address(), out);
        var header = new VERIFY_SUSPECT2.VerifyHeader();
        header.readFrom(new ByteArrayDataInputStream(out.buffer(), 0, out.position()));
        return message(Message.EMPTY_MSG, 1, header(VERIFY_SUSPECT2.class, header));
    }

    private static byte[] changed(byte[] bytes, int at, int value) {
        byte[] copy = bytes.clone();
        copy[at] = (byte) value;
        return copy;
    }
}
