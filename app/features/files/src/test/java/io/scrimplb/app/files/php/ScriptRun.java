package io.scrimplb.app.files.php;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.scrimplb.testing.Patience;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.Map;

/** A request as php-fpm gets it. */
final class ScriptRun implements AutoCloseable {
    final Socket socket;
    final Map<String, String> variables = new HashMap<>();
    final StringBuilder body = new StringBuilder();

    ScriptRun(ServerSocket php) throws IOException {
        php.setSoTimeout(Patience.PATIENCE_MILLIS);
        socket = php.accept();
        try {
            read(new DataInputStream(socket.getInputStream()));
        } catch (IOException e) {
            socket.close();
            throw e;
        }
    }

    private void read(DataInputStream in) throws IOException {
        for (boolean more = true; more; ) {
            int type = in.readInt() >> 16 & 0xff;
            ByteBuffer content = ByteBuffer.wrap(in.readNBytes(in.readInt() >>> 16));
            more = type != 5 || content.hasRemaining();
            while (type == 4 && content.hasRemaining()) {
                int name = length(content);
                int value = length(content);
                variables.put(text(content, name), text(content, value));
            }
            body.append(type == 5 ? text(content, content.remaining()) : "");
        }
    }

    private static int length(ByteBuffer in) {
        return in.get(in.position()) < 0 ? in.getInt() & Integer.MAX_VALUE : in.get();
    }

    private static String text(ByteBuffer in, int length) {
        byte[] bytes = new byte[length];
        in.get(bytes);
        return new String(bytes, ISO_8859_1);
    }

    void print(String output) throws IOException {
        record(6, output);
    }

    void finish(String output) throws IOException {
        print(output);
        record(3, "\0".repeat(8));
    }

    void record(int type, String content) throws IOException {
        ByteBuffer record = ByteBuffer.allocate(8 + content.length() + 3);
        record.put(new byte[] {1, (byte) type, 0, 1})
                .putShort((short) content.length())
                .put(new byte[] {3, 0});
        socket.getOutputStream().write(record.put(content.getBytes(ISO_8859_1)).array());
    }

    @Override
    public void close() throws IOException {
        socket.close();
    }
}
