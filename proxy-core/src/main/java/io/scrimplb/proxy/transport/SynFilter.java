package io.scrimplb.proxy.transport;

import io.netty.channel.Channel;
import io.netty.channel.ChannelException;
import io.netty.channel.unix.Buffer;
import io.netty.channel.unix.RawUnixChannelOption;
import io.netty.util.internal.CleanableDirectBuffer;
import java.nio.ByteBuffer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Makes a listening socket ignore new connections, while TCP handshakes that have begun still complete.
 *
 * <p>Closing a listening socket resets every connection that was not accepted yet, and under load there is always one. A client
 * that is ignored repeats its SYN after a second. By then the port is closed, or the next process listens on it.
 *
 * <p>The filter is a classic BPF program. Linux runs it for each packet to the socket, starting at the TCP header. Some
 * kernels refuse it to a process without privileges.
 */
final class SynFilter {
    private static final Logger log = LoggerFactory.getLogger(SynFilter.class);

    // From Linux's asm-generic/socket.h and linux/bpf_common.h.
    private static final int SOL_SOCKET = 1;
    private static final int SO_ATTACH_FILTER = 26;
    private static final int LOAD_BYTE_AT = 0x30;
    private static final int AND = 0x54;
    private static final int JUMP_IF_EQUAL = 0x15;
    private static final int RETURN = 0x06;
    private static final int DROP = 0;
    private static final int KEEP_ALL_BYTES = -1;
    // From RFC 9293, section 3.1.
    private static final int FLAGS_OFFSET = 13;
    private static final int SYN = 0x02;
    private static final int ACK = 0x10;

    private static final int INSTRUCTIONS = 5;
    private static final int INSTRUCTION_BYTES = 8;

    private SynFilter() {}

    /**
     * Filters until the socket is closed.
     *
     * @return false if the system does not support it
     */
    static boolean attach(Channel listening) {
        int pointerBytes = Buffer.addressSize();
        // struct sock_fprog: a short, and the address of the program, aligned as a pointer.
        CleanableDirectBuffer referenceMemory = Buffer.allocateDirectBufferWithNativeOrder(2 * pointerBytes);
        CleanableDirectBuffer programMemory =
                Buffer.allocateDirectBufferWithNativeOrder(INSTRUCTIONS * INSTRUCTION_BYTES);
        try {
            ByteBuffer reference = referenceMemory.buffer();
            ByteBuffer program = programMemory.buffer();
            add(program, LOAD_BYTE_AT, 0, FLAGS_OFFSET);
            add(program, AND, 0, SYN | ACK);
            add(program, JUMP_IF_EQUAL, 1, SYN);
            add(program, RETURN, 0, DROP);
            add(program, RETURN, 0, KEEP_ALL_BYTES);
            reference.putShort(0, (short) INSTRUCTIONS);
            long address = Buffer.memoryAddress(program);
            if (pointerBytes == Long.BYTES) {
                reference.putLong(pointerBytes, address);
            } else {
                reference.putInt(pointerBytes, (int) address);
            }
            return listening
                    .config()
                    .setOption(
                            new RawUnixChannelOption(
                                    "SO_ATTACH_FILTER", SOL_SOCKET, SO_ATTACH_FILTER, reference.capacity()),
                            reference);
        } catch (ChannelException e) {
            log.debug("no filter for new connections: {}", e.getMessage());
            return false;
        } finally {
            programMemory.clean();
            referenceMemory.clean();
        }
    }

    private static void add(ByteBuffer program, int code, int skipUnlessTrue, int operand) {
        program.putShort((short) code).put((byte) 0).put((byte) skipUnlessTrue).putInt(operand);
    }
}
