package io.scrimplb.app.files.server;

import io.netty.buffer.ByteBuf;
import io.scrimplb.app.platform.process.disk.DiskQueue;
import io.scrimplb.proxy.exchange.LoopCall;
import io.scrimplb.proxy.http.LocalReply;
import java.io.IOException;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Sends the remainder of a body. A piece is read only when the client has accepted the previous one, so a slow client
 * occupies no thread and at most one buffer. Where the connection allows it, a disk thread only loads a piece of a file
 * into the page cache, and the kernel sends it from there. Confined to the call's event loop.
 */
final class Download {
    private final LoopCall call;
    private final Body body;
    private final DiskQueue disk;
    private final Consumer<IOException> failed;

    /** The read in progress, during which the body must not be closed. */
    private DiskQueue.@Nullable Ticket reading;

    /** Whether the kernel is sending from the file. If it were closed, its descriptor could come to mean another file. */
    private boolean sendingLoaded;

    /** @param failed notified of a read error before the response is aborted */
    Download(LoopCall call, Body body, DiskQueue disk, Consumer<IOException> failed) {
        this.call = call;
        this.body = body;
        this.disk = disk;
        this.failed = failed;
    }

    /** Starts sending, and closes the body when the call has closed. */
    void start() {
        call.holdMemory(body.heldBytes());
        call.onClose(this::stop);
        readWhenWritable();
    }

    private void readWhenWritable() {
        call.runWhenWritable(() ->
                reading = body instanceof FileBody file && file.prefersLoading() && call.mayWriteFile()
                        ? disk.resume(call, file::load, length -> sendLoaded(file, length), this::abort)
                        : disk.resume(call, body::read, this::send, this::abort));
    }

    private void sendLoaded(FileBody file, int length) {
        sendingLoaded = true;
        reading = null;
        Runnable proceed = () -> {
            sendingLoaded = false;
            endRead();
            readWhenWritable();
        };
        if (length == 0) {
            proceed.run();
        } else {
            file.sendLoaded(call, length, proceed);
        }
    }

    private void send(ByteBuf piece) {
        endRead();
        call.write(piece);
        if (body.hasMore()) {
            readWhenWritable();
        } else {
            call.end();
        }
    }

    private void abort(IOException cause) {
        endRead();
        failed.accept(cause);
        call.reply(LocalReply.UPSTREAM_RESET);
    }

    private void endRead() {
        reading = null;
        if (call.isClosed()) {
            stop();
        }
    }

    private void stop() {
        if (reading != null) {
            reading.cancel();
        } else if (!sendingLoaded && body.hasMore()) {
            disk.execute(body::close);
        }
    }
}
