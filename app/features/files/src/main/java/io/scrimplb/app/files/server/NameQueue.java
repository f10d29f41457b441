package io.scrimplb.app.files.server;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufOutputStream;
import io.netty.buffer.Unpooled;
import io.scrimplb.app.files.disk.TemporaryFiles;
import io.scrimplb.app.files.disk.TemporaryFiles.TemporaryFile;
import io.scrimplb.proxy.exchange.LoopCall;
import java.io.BufferedInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.nio.channels.Channels;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import org.jspecify.annotations.Nullable;

/**
 * The names that a directory listing has yet to send. A long list is kept in a temporary file if there is room for one,
 * so that a slow client occupies little memory. Used on disk threads, by one thread at a time.
 */
final class NameQueue {
    static final int MAX_MEMORY_BYTES = 32 * 1024;

    private static final int BUFFER_BYTES = 8 * 1024;
    private static final int WRITE_BYTES = 64 * 1024;

    /** Estimated heap use of a name, excluding its characters. */
    private static final int NAME_OVERHEAD_BYTES = 48;

    private final Queue<String> inMemory = new ArrayDeque<>();
    private final long heldBytes;
    private @Nullable TemporaryFile file;
    private @Nullable DataInputStream stored;

    NameQueue(List<String> names, TemporaryFiles temporary, LoopCall call) {
        long bytes = names.stream()
                .mapToLong(name -> NAME_OVERHEAD_BYTES + name.length())
                .sum();
        if (bytes > MAX_MEMORY_BYTES) {
            try {
                file = temporary.create(call, TemporaryFiles.Purpose.OPTIONAL);
                stored = store(names, file);
            } catch (IOException noSpace) {
                close();
            }
        }
        if (stored == null) {
            inMemory.addAll(names);
        }
        heldBytes = stored == null ? bytes : BUFFER_BYTES;
    }

    private static DataInputStream store(List<String> names, TemporaryFile file) throws IOException {
        ByteBuf batch = Unpooled.buffer();
        try (ByteBufOutputStream out = new ByteBufOutputStream(batch)) {
            for (String name : names) {
                out.writeUTF(name);
                if (batch.readableBytes() >= WRITE_BYTES) {
                    file.append(batch);
                    batch.clear();
                }
            }
            file.append(batch);
        } finally {
            batch.release();
        }
        return new DataInputStream(new BufferedInputStream(Channels.newInputStream(file.channel()), BUFFER_BYTES));
    }

    String remove() throws IOException {
        return stored == null ? inMemory.remove() : stored.readUTF();
    }

    long heldBytes() {
        return heldBytes;
    }

    void close() {
        if (file != null) {
            file.close();
        }
    }
}
