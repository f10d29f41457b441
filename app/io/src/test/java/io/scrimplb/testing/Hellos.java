package io.scrimplb.testing;

import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.net.Socket;
import java.net.SocketException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;

/** Builds valid and invalid ClientHellos. */
public final class Hellos {
    public static final int GREASE = 0x4a4a;

    private final List<byte[]> extensions = new ArrayList<>();
    private int[] suites = {0x1301, 0xc02b};

    public static Hellos hello() {
        return new Hellos();
    }

    /** The ClientHello of a browser in 2026. */
    public static Hellos browser(String host) {
        return hello().suites(GREASE, 0x1301, 0x1302, 0x1303, 0xc02b, 0xc02f)
                .extension(GREASE, new byte[0])
                .serverName(host)
                .extension(0xff01, new byte[] {0})
                .extension(10, list(2, numbers(GREASE, 0x11ec, 29, 23, 24)))
                .extension(13, list(2, numbers(0x0403, 0x0804, 0x0401)))
                .protocols("h2", "http/1.1")
                .extension(43, list(1, numbers(GREASE, 0x0304, 0x0303)))
                .extension(51, list(2, join(numbers(0x11ec), list(2, new byte[1216]))))
                .extension(0x1a1a, new byte[] {0});
    }

    /** A ClientHello that a TLS 1.3 server answers with its certificate. */
    public static Hellos valid(String host, String protocol) {
        byte[] basePoint = new byte[32];
        basePoint[0] = 9;
        return withKeyShares(host, protocol, join(numbers(29), list(2, basePoint)));
    }

    /** A ClientHello that a TLS 1.3 server answers with a HelloRetryRequest. */
    public static Hellos needingRetry(String host, String protocol) {
        return withKeyShares(host, protocol, new byte[0]);
    }

    public static Hellos withKeyShares(String host, String protocol, byte[] shares) {
        return hello().serverName(host)
                .protocols(protocol)
                .extension(10, list(2, numbers(29, 23)))
                .extension(13, list(2, numbers(0x0403, 0x0804)))
                .extension(43, list(1, numbers(0x0304)))
                .extension(51, list(2, shares));
    }

    /** Adds the extension certificate_authorities. */
    public Hellos emptyAuthorities(int count) {
        return extension(47, list(2, new byte[2 * count]));
    }

    /** Sends records, and returns 22 if the server answers with a handshake record, or -1 if it closes the connection. */
    public static int exchange(Socket socket, byte[] records) throws IOException {
        try {
            socket.getOutputStream().write(records);
            DataInputStream in = new DataInputStream(socket.getInputStream());
            int type;
            do {
                type = in.readUnsignedByte();
                in.skipNBytes(2);
                in.skipNBytes(in.readUnsignedShort());
            } while (type != 22);
            return type;
        } catch (EOFException | SocketException closed) {
            return -1;
        }
    }

    public static byte[] repeat(int count, byte... entry) {
        return join(Collections.nCopies(count, entry).toArray(byte[][]::new));
    }

    public Hellos suites(int... numbers) {
        suites = numbers;
        return this;
    }

    public Hellos extension(int type, byte[] content) {
        extensions.add(join(numbers(type), list(2, content)));
        return this;
    }

    public Hellos serverName(String host) {
        return extension(0, list(2, join(new byte[] {0}, list(2, bytes(host)))));
    }

    public Hellos protocols(String... names) {
        byte[] all = new byte[0];
        for (String name : names) {
            all = join(all, list(1, bytes(name)));
        }
        return extension(16, list(2, all));
    }

    /** The handshake message with its header. */
    public byte[] message() {
        byte[] body =
                join(numbers(0x0303), new byte[32], list(1, new byte[32]), list(2, numbers(suites)), new byte[] {1, 0});
        if (!extensions.isEmpty()) {
            body = join(body, list(2, join(extensions.toArray(byte[][]::new))));
        }
        return join(new byte[] {1}, list(3, body));
    }

    /** The message in one record. */
    public byte[] record() {
        return records(Integer.MAX_VALUE);
    }

    /** The message in records with at most this many bytes of it each. */
    public byte[] records(int most) {
        return records(message(), most);
    }

    public static byte[] records(byte[] message, int most) {
        byte[] all = new byte[0];
        for (int at = 0; at < message.length; ) {
            int length = Math.min(most, message.length - at);
            byte[] part = new byte[length];
            System.arraycopy(message, at, part, 0, length);
            all = join(all, new byte[] {22, 3, 1}, list(2, part));
            at += length;
        }
        return all;
    }

    public static byte[] numbers(int... values) {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        for (int value : values) {
            out.write(value >> 8);
            out.write(value);
        }
        return out.toByteArray();
    }

    /** A length and the content. */
    public static byte[] list(int lengthBytes, byte[] content) {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        for (int shift = 8 * (lengthBytes - 1); shift >= 0; shift -= 8) {
            out.write(content.length >> shift);
        }
        out.writeBytes(content);
        return out.toByteArray();
    }

    public static byte[] join(byte[]... parts) {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        for (byte[] part : parts) {
            out.writeBytes(part);
        }
        return out.toByteArray();
    }

    private static byte[] bytes(String text) {
        return text.getBytes(StandardCharsets.ISO_8859_1);
    }
}
