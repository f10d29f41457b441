package io.scrimplb.app.files.server;

import io.netty.buffer.ByteBuf;
import java.io.IOException;

/** A response body that is read from disk piece by piece. Used by one thread at a time. */
interface Body {
    /** Reads the next piece. Blocks. The caller must release the buffer. */
    ByteBuf read() throws IOException;

    boolean hasMore();

    /** Returns an estimate of the heap that this body occupies. */
    long heldBytes();

    /** Closes the file, if there is one. Reading the last piece also closes it. Blocks. */
    default void close() {}
}
