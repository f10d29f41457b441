package io.scrimplb.proxy.compress;

import java.util.Locale;
import java.util.Set;

/** Determines which media types are worth compressing. */
final class CompressibleTypes {

    /** Compressible media types other than text, JSON and XML. */
    private static final Set<String> OTHERS = Set.of(
            "application/javascript",
            "application/x-javascript",
            "application/ecmascript",
            "application/x-ndjson",
            "application/jsonl",
            "application/yaml",
            "application/x-yaml",
            "application/toml",
            "application/rtf",
            "application/wasm",
            "application/vnd.apple.mpegurl",
            "application/x-mpegurl",
            "application/vnd.ms-fontobject",
            "application/x-font-ttf",
            "font/ttf",
            "font/otf",
            "image/bmp",
            "image/x-icon",
            "image/vnd.microsoft.icon");

    private CompressibleTypes() {}

    /** @param contentType the value of the header, with its parameters */
    static boolean isCompressible(String contentType) {
        int semicolon = contentType.indexOf(';');
        String type = (semicolon < 0 ? contentType : contentType.substring(0, semicolon))
                .strip()
                .toLowerCase(Locale.ROOT);
        // Skip event streams, which would occupy a compressor for hours. Also skip gRPC and Connect, which compress
        // each message themselves.
        if (type.equals("text/event-stream")
                || type.startsWith("application/grpc")
                || type.startsWith("application/connect+")) {
            return false;
        }
        return type.startsWith("text/")
                || type.endsWith("/json")
                || type.endsWith("+json")
                || type.endsWith("/xml")
                || type.endsWith("+xml")
                || OTHERS.contains(type);
    }
}
