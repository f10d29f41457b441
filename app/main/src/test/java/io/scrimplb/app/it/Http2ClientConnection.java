package io.scrimplb.app.it;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.handler.codec.http2.DefaultHttp2Headers;
import io.netty.handler.codec.http2.DefaultHttp2HeadersDecoder;
import io.netty.handler.codec.http2.DefaultHttp2HeadersEncoder;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2FrameTypes;
import io.netty.handler.codec.http2.Http2Headers;
import io.scrimplb.app.it.HttpClientConnection.Reply;
import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.util.HashMap;
import java.util.Map;

/** One connection with HTTP/2 in clear text, which sends one request at a time and leaves its path exactly as it is given. */
final class Http2ClientConnection implements AutoCloseable {
    /** The status of a request whose stream was reset. */
    static final int RESET = 0;

    private static final int END_STREAM = 1;
    private static final int ACK = 1;
    private static final int END_HEADERS = 4;

    private final Socket socket;
    private final DataInputStream in;
    private final DataOutputStream out;
    private final DefaultHttp2HeadersEncoder encoder = new DefaultHttp2HeadersEncoder();
    private final DefaultHttp2HeadersDecoder decoder = new DefaultHttp2HeadersDecoder(false);
    private int stream = -1;
    private boolean goingAway;

    Http2ClientConnection(int port) throws IOException {
        socket = new Socket(InetAddress.getLoopbackAddress(), port);
        socket.setTcpNoDelay(true);
        socket.setSoTimeout(HttpClientConnection.TIMEOUT_MILLIS);
        in = new DataInputStream(new BufferedInputStream(socket.getInputStream()));
        out = new DataOutputStream(new BufferedOutputStream(socket.getOutputStream()));
        out.writeBytes("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n");
        write(Http2FrameTypes.SETTINGS, 0, 0, Unpooled.EMPTY_BUFFER);
        write(Http2FrameTypes.WINDOW_UPDATE, 0, 0, Unpooled.copyInt(1 << 30));
    }

    /** The reply has the header {@code connection: close} if the connection takes no further request. */
    Reply get(String host, String path) throws IOException, Http2Exception {
        stream += 2;
        ByteBuf block = Unpooled.buffer();
        Http2Headers request = new DefaultHttp2Headers(false)
                .method("GET")
                .scheme("http")
                .authority(host)
                .path(path);
        encoder.encodeHeaders(stream, request, block);
        write(Http2FrameTypes.HEADERS, END_STREAM | END_HEADERS, stream, block);
        out.flush();

        Map<String, String> headers = new HashMap<>();
        StringBuilder body = new StringBuilder();
        boolean ended = false;
        while (!ended) {
            int lengthAndType = in.readInt();
            int flags = in.readUnsignedByte();
            boolean own = in.readInt() == stream;
            byte[] payload = in.readNBytes(lengthAndType >>> 8);
            switch ((byte) lengthAndType) {
                case Http2FrameTypes.HEADERS -> {
                    decoder.decodeHeaders(stream, Unpooled.wrappedBuffer(payload))
                            .forEach(line -> headers.put(
                                    line.getKey().toString(), line.getValue().toString()));
                    ended = (flags & END_STREAM) != 0;
                }
                case Http2FrameTypes.DATA -> {
                    body.append(new String(payload, ISO_8859_1));
                    ended = (flags & END_STREAM) != 0;
                }
                case Http2FrameTypes.RST_STREAM -> ended = own;
                case Http2FrameTypes.GO_AWAY -> goingAway = true;
                case Http2FrameTypes.SETTINGS -> acknowledge(Http2FrameTypes.SETTINGS, flags, new byte[0]);
                case Http2FrameTypes.PING -> acknowledge(Http2FrameTypes.PING, flags, payload);
                default -> {}
            }
        }
        if (goingAway) {
            headers.put("connection", "close");
        }
        return new Reply(Integer.parseInt(headers.getOrDefault(":status", "" + RESET)), headers, body.toString());
    }

    private void acknowledge(byte type, int flags, byte[] payload) throws IOException {
        if ((flags & ACK) == 0) {
            write(type, ACK, 0, Unpooled.wrappedBuffer(payload));
            out.flush();
        }
    }

    private void write(byte type, int flags, int id, ByteBuf payload) throws IOException {
        out.writeInt(payload.readableBytes() << 8 | type);
        out.writeByte(flags);
        out.writeInt(id);
        payload.readBytes(out, payload.readableBytes());
    }

    @Override
    public void close() throws IOException {
        socket.close();
    }
}
