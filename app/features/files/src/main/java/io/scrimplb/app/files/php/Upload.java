package io.scrimplb.app.files.php;

import io.netty.buffer.Unpooled;
import io.scrimplb.app.files.catalogue.StatusPage;
import io.scrimplb.app.platform.process.disk.DiskQueue;
import io.scrimplb.proxy.exchange.LoopCall;
import io.scrimplb.proxy.http.LocalReply;
import io.scrimplb.proxy.telemetry.ErrorCause;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.function.LongConsumer;

/**
 * Collects a request body before its script starts. This keeps slow clients from occupying a PHP process, and provides
 * the length of a chunked body, which PHP must know in advance.
 */
final class Upload {
    private static final LocalReply NO_SPACE =
            new LocalReply(507, ErrorCause.FILE_UNAVAILABLE, "the upload could not be stored", 0);

    private final PhpServer php;
    private final LoopCall call;
    private final Spool body;
    private final long maxBytes;
    private final LongConsumer completed;

    private long bytes;
    private boolean complete;

    /** @param completed receives the length of the body, and becomes responsible for closing the spool */
    Upload(PhpServer php, LoopCall call, Spool body, long maxBytes, LongConsumer completed) {
        this.php = php;
        this.call = call;
        this.body = body;
        this.maxBytes = maxBytes;
        this.completed = completed;
    }

    void start() {
        call.onClose(() -> {
            if (!complete) {
                body.close();
            }
        });
        body.setListener(this::proceed);
        proceed();
    }

    /**
     * Reads more of the upload, or writes the buffer to disk if it is full. Reading pauses until the write has
     * finished.
     */
    private void proceed() {
        call.holdBuffers(body.directBytes());
        call.holdMemory(body.memoryBytes() - body.directBytes());
        IOException failure = body.writeFailure();
        if (failure instanceof DiskQueue.UnavailableException unavailable) {
            call.reply(unavailable.reply());
        } else if (failure != null) {
            php.uploadFailed(failure);
            StatusPage.fail(call, NO_SPACE);
        } else if (body.isFull()) {
            body.spill();
        } else {
            call.read(this::receive);
        }
    }

    private void receive(ByteBuffer data) {
        bytes += data.remaining();
        if (bytes > maxBytes) {
            php.refuseLargeBody(call);
        } else if (data.hasRemaining()) {
            body.add(Unpooled.wrappedBuffer(data), 0);
            proceed();
        } else {
            completed.accept(bytes);
            complete = true;
        }
    }
}
