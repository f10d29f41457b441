package io.scrimplb.app.it.rig;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Semaphore;

/** What the clients of {@code Http3IT} ask for. */
public final class Http3Application implements TestEndpoint.Application {
    public static final int LARGE_BYTES = 3 << 20;
    public static final byte[] LARGE = new byte[LARGE_BYTES];

    static {
        new Random(3).nextBytes(LARGE);
    }

    /** Each permit lets one response to /stream or /trailer end. */
    public final Semaphore mayEnd = new Semaphore(0);
    /** The paths of all POSTs. */
    public final List<String> posts = new CopyOnWriteArrayList<>();

    @Override
    public void answer(TestEndpoint.Request request, InputStream in, OutputStream out) throws Exception {
        if (request.method().equals("POST")) {
            byte[] body = in.readNBytes(Integer.parseInt(request.headers().get("content-length")));
            posts.add(request.target());
            TestEndpoint.reply(out, digest(body));
        } else if (request.target().equals("/large")) {
            head(out, LARGE_BYTES);
            out.write(LARGE);
        } else if (request.target().equals("/stream")) {
            head(out, 2 * LARGE_BYTES);
            out.write(LARGE);

            mayEnd.acquire();
            out.write(LARGE);
        } else if (request.target().equals("/trailer")) {
            out.write("HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n4\r\nbody\r\n"
                    .getBytes(StandardCharsets.US_ASCII));
            mayEnd.acquire();
            out.write("0\r\nX-Sum: 1\r\n\r\n".getBytes(StandardCharsets.US_ASCII));
        } else if (request.target().equals("/release")) {
            mayEnd.release();
            TestEndpoint.reply(out, "released");
        } else {
            TestEndpoint.reply(out, "hello " + request.headers().getOrDefault("remote-user", "stranger"));
        }
    }

    private static void head(OutputStream out, int length) throws IOException {
        out.write(("HTTP/1.1 200 OK\r\nContent-Length: " + length + "\r\n\r\n").getBytes(StandardCharsets.US_ASCII));
    }

    public static String digest(byte[] bytes) throws NoSuchAlgorithmException {
        return HexFormat.of().formatHex(MessageDigest.getInstance("SHA-256").digest(bytes));
    }
}
