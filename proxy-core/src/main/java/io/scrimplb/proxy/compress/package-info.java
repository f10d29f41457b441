/**
 * Response compression with zstd and gzip. A {@link io.scrimplb.proxy.compress.CompressionStage} decides whether to
 * compress a response and adjusts its headers. It obtains a compressor from the event loop's {@link
 * io.scrimplb.proxy.compress.Compressors} if enough memory and CPU time are available. No class in this package is
 * loaded until an application enables compression.
 */
@NullMarked
package io.scrimplb.proxy.compress;

import org.jspecify.annotations.NullMarked;
