package io.scrimplb.app.files.php;

import io.netty.buffer.ByteBuf;
import io.scrimplb.app.files.catalogue.StatusPage;
import io.scrimplb.app.files.disk.TemporaryFiles;
import io.scrimplb.io.IoErrorText;
import io.scrimplb.proxy.exchange.LoopCall;
import io.scrimplb.proxy.http.EncodedHead;
import io.scrimplb.proxy.http.LocalReply;
import java.io.IOException;
import java.net.HttpURLConnection;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Turns the output of a script into the response. Output is forwarded as soon as the client can take it, so streaming
 * works. Output that a slow client cannot take yet is spooled, so that the script can finish.
 *
 * <p>{@link #deliver} writes to the client and must be run through {@code LoopCall.execute}. The other methods may be
 * called directly from a channel handler.
 */
final class ScriptResponse {

    private enum Output {
        OPEN,
        COMPLETE,
        FAILED
    }

    /** The bodies of the 404 that PHP itself sends if it cannot open the script. Its log message can be turned off. */
    private static final List<String> NO_SUCH_SCRIPT = List.of("File not found.\n", "No input file specified.\n");

    private static final int MAX_NO_SUCH_SCRIPT_BYTES = 32;

    private final PhpServer php;
    private final LoopCall call;
    private final PhpScript script;
    private final InternalRedirect redirect;
    private final Spool body;
    private final Runnable progress;
    private final CgiHead head = new CgiHead();
    private final ClientPace pace = new ClientPace();

    private Output output = Output.OPEN;
    private long bodyLeft = CgiHead.UNKNOWN_LENGTH;
    private @Nullable Future<?> patience;
    private boolean headSent;
    private boolean redirected;

    /** @param progress signals that {@link #deliver} should be invoked again. It runs through {@code call.execute} */
    ScriptResponse(PhpServer php, LoopCall call, PhpScript script, InternalRedirect redirect, Runnable progress) {
        this.php = php;
        this.call = call;
        this.script = script;
        this.redirect = redirect;
        this.progress = progress;
        this.body = php.newSpool(call, TemporaryFiles.Purpose.OPTIONAL);
        body.setListener(progress);
    }

    /**
     * Adds a chunk of the script's output to the response. Any bytes beyond the expected length of the body are left
     * unread in {@code content}.
     *
     * @param followingBytes see {@link Spool#add}
     */
    void add(ByteBuf content, int followingBytes) {
        if (output == Output.OPEN && !head.isComplete()) {
            readHead(content);
        }
        if (output != Output.OPEN || !head.isComplete()) {
            return;
        }
        int length = content.readableBytes();
        if (bodyLeft != CgiHead.UNKNOWN_LENGTH) {
            length = (int) Math.min(length, bodyLeft);
            bodyLeft -= length;
        }
        body.add(content.readSlice(length), followingBytes);
        if (bodyLeft == 0) {
            output = Output.COMPLETE;
        }
    }

    private void readHead(ByteBuf content) {
        try {
            head.read(content);
        } catch (IllegalArgumentException invalid) {
            fail(describe(invalid));
        }
        if (head.isComplete()) {
            boolean empty = call.request().method().equals("HEAD")
                    || head.status() == 204
                    || head.status() == 304
                    || head.internalRedirect().isPresent();
            bodyLeft = empty ? 0 : head.contentLength();
            reportWhetherScriptRan(content);
        }
    }

    /** @param rest what has arrived with the head. PHP writes its own error page in one piece */
    private void reportWhetherScriptRan(ByteBuf rest) {
        if (head.status() != HttpURLConnection.HTTP_NOT_FOUND) {
            php.scriptFound();
        } else if (rest.readableBytes() <= MAX_NO_SUCH_SCRIPT_BYTES
                && NO_SUCH_SCRIPT.contains(rest.toString(StandardCharsets.ISO_8859_1))) {
            php.scriptMissing(script);
        }
    }

    private static String describe(IllegalArgumentException invalidHead) {
        return "a script sent an invalid response header: " + invalidHead.getMessage();
    }

    /** Records that the script has ended. */
    void end() {
        if (!head.isComplete() || bodyLeft > 0) {
            fail("a script exited before its response was complete");
        } else if (output == Output.OPEN) {
            output = Output.COMPLETE;
        }
    }

    /** Marks the script's output as failed and logs the reason. Does nothing if the output has already ended. */
    void fail(String reason) {
        if (output == Output.OPEN) {
            output = Output.FAILED;
            php.log(reason);
        }
    }

    /** Returns whether the script has written its whole response, which the client may not have received yet. */
    boolean isComplete() {
        return output == Output.COMPLETE;
    }

    /** Returns whether the script has to wait for the client or the disk. */
    boolean isFull() {
        return output == Output.OPEN && body.isFull();
    }

    /** Returns whether the script has to wait for its client, because no more of its output can be stored. */
    boolean lacksStorage() {
        return output == Output.OPEN && !body.isEmpty() && body.writeFailure() != null;
    }

    /** Lets the next {@link #deliver} try the storage again. */
    void allowRetry() {
        body.allowRetry();
    }

    long storedBytes() {
        return body.fileBytes() + body.memoryBytes();
    }

    /** Returns whether the file server has taken over the response because the script sent {@code X-Accel-Redirect}. */
    boolean isRedirected() {
        return redirected;
    }

    long memoryBytes() {
        return head.memoryBytes() + body.memoryBytes();
    }

    long directBytes() {
        return body.directBytes();
    }

    /** Sends as much output as the client can accept. Must run through {@code call.execute}. */
    void deliver() {
        if (redirected || call.isClosed()) {
            return;
        }
        if (!headSent) {
            deliverHead();
        }
        try {
            if (headSent) {
                deliverBody();
            }
        } catch (IOException e) {
            php.log("cannot read a response from its temporary file (" + IoErrorText.text(e) + ")");
            call.reply(LocalReply.INTERNAL_ERROR);
        }
    }

    private void deliverHead() {
        Optional<String> target = head.internalRedirect();
        if (!head.isComplete()) {
            if (output == Output.FAILED) {
                StatusPage.fail(call, LocalReply.BAD_RESPONSE);
            }
        } else if (target.isPresent()) {
            redirected = true;
            redirect.serve(target.get(), head.headersForFile());
        } else if (!head.asksForSendfile() || !body.isEmpty()) {
            try {
                call.sendHead(EncodedHead.ofApplication(head.status(), head.headersForClient(), head.contentLength()));
                headSent = true;
            } catch (IllegalArgumentException invalid) {
                php.log(describe(invalid));
                StatusPage.fail(call, LocalReply.BAD_RESPONSE);
            }
        } else if (output != Output.OPEN) {
            // The script sent an empty body with X-Sendfile, expecting the server to supply the file. That is not
            // supported, so answer with an error rather than let the client download an empty file.
            php.log("X-Sendfile is not supported; make the application send X-Accel-Redirect, and set files.internal");
            StatusPage.fail(call, LocalReply.BAD_RESPONSE);
        }
    }

    private void deliverBody() throws IOException {
        while (call.isWritable()) {
            ByteBuf piece = body.poll();
            if (piece == null) {
                break;
            }
            pace.countTaken(piece.readableBytes(), System.nanoTime());
            call.write(piece);
        }
        if (call.isClosed()) {
            return;
        }
        if (!body.isEmpty()) {
            if (body.isFull() && head.allowsBuffering()) {
                spillUnlessClientIsFast();
            }
            if (!call.isWritable()) {
                call.runWhenWritable(progress);
            }
        } else if (output == Output.COMPLETE) {
            call.end();
        } else if (output == Output.FAILED) {
            call.reply(LocalReply.UPSTREAM_RESET);
        }
    }

    private void spillUnlessClientIsFast() {
        long leftNanos = pace.patienceNanos(System.nanoTime());
        if (leftNanos == 0) {
            body.spill();
        } else if (patience == null || patience.isDone()) {
            patience = call.eventLoop().schedule(() -> call.execute(progress), leftNanos, TimeUnit.NANOSECONDS);
        }
    }

    /** Discards the spooled output after the call has closed. */
    void close() {
        if (patience != null) {
            patience.cancel(false);
        }
        body.close();
        if (output == Output.OPEN) {
            output = Output.FAILED;
        }
    }
}
