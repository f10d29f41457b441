package io.scrimplb.app.files.server;

import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Pattern;

/** Maps file extensions to media types. The table is built in, so that all machines respond identically. */
final class MediaTypes {

    /**
     * Each line has a media type and its extensions. Only plain text types specify a charset, because HTML, CSS and XML
     * declare their own.
     */
    private static final String TABLE = """
            text/html html htm
            text/css css
            text/javascript js mjs cjs
            text/plain;charset=utf-8 txt text log asc
            text/markdown;charset=utf-8 md
            text/csv;charset=utf-8 csv
            text/calendar ics
            text/vcard vcf
            text/vtt vtt
            text/xml xml xsl
            application/json json map
            application/ld+json jsonld
            application/geo+json geojson
            application/manifest+json webmanifest
            application/xhtml+xml xhtml
            application/atom+xml atom
            application/rss+xml rss
            application/yaml yaml yml
            application/wasm wasm
            application/pdf pdf
            application/rtf rtf
            application/epub+zip epub
            application/zip zip
            application/gzip gz tgz
            application/zstd zst
            application/x-bzip2 bz2
            application/x-xz xz
            application/x-tar tar
            application/x-7z-compressed 7z
            application/java-archive jar
            application/vnd.android.package-archive apk
            application/vnd.debian.binary-package deb
            application/msword doc
            application/vnd.ms-excel xls
            application/vnd.ms-powerpoint ppt
            application/vnd.openxmlformats-officedocument.wordprocessingml.document docx
            application/vnd.openxmlformats-officedocument.spreadsheetml.sheet xlsx
            application/vnd.openxmlformats-officedocument.presentationml.presentation pptx
            application/vnd.oasis.opendocument.text odt
            application/vnd.oasis.opendocument.spreadsheet ods
            application/vnd.oasis.opendocument.presentation odp
            application/vnd.apple.mpegurl m3u8
            application/dash+xml mpd
            application/vnd.ms-fontobject eot
            font/woff woff
            font/woff2 woff2
            font/ttf ttf
            font/otf otf
            image/png png
            image/apng apng
            image/jpeg jpg jpeg
            image/gif gif
            image/webp webp
            image/avif avif
            image/heic heic
            image/jxl jxl
            image/svg+xml svg
            image/x-icon ico
            image/bmp bmp
            image/tiff tif tiff
            audio/mpeg mp3
            audio/mp4 m4a
            audio/aac aac
            audio/ogg ogg oga opus
            audio/flac flac
            audio/wav wav
            video/mp4 mp4 m4v
            video/iso.segment m4s
            video/webm webm
            video/ogg ogv
            video/quicktime mov
            video/x-matroska mkv
            video/x-msvideo avi
            video/mpeg mpg mpeg
            video/mp2t ts
            model/gltf+json gltf
            model/gltf-binary glb
            """;

    private static final Map<String, String> BY_EXTENSION = parse();

    private static final Pattern ASSET_TYPE =
            Pattern.compile("^(image|font|audio|video|model)/|/(css|javascript|plain|vtt|xml|wasm)|json|fontobject");

    private MediaTypes() {}

    private static Map<String, String> parse() {
        Map<String, String> types = new HashMap<>();
        TABLE.lines()
                .map(line -> List.of(line.split(" ", -1)))
                .forEach(words -> words.subList(1, words.size())
                        .forEach(extension -> types.put(extension, words.get(0).replace(";", "; "))));
        return Map.copyOf(types);
    }

    static String of(String name) {
        int dot = name.lastIndexOf('.');
        String extension = dot < 0 ? "" : name.substring(dot + 1).toLowerCase(Locale.ROOT);
        return BY_EXTENSION.getOrDefault(extension, "application/octet-stream");
    }

    static boolean isPage(String name) {
        return of(name).equals("text/html");
    }

    /**
     * Returns whether the file name denotes an asset, such as a script or an image. Used to answer a request for a
     * missing asset with 404 instead of a single-page application's HTML page.
     */
    static boolean isAsset(String name) {
        return ASSET_TYPE.matcher(of(name)).find();
    }

    /** Returns whether the file is an HTML page, image, style sheet or JavaScript file. */
    static boolean isPartOfPage(String name) {
        String type = of(name);
        return type.startsWith("image/")
                || List.of("text/html", "text/css", "text/javascript").contains(type);
    }
}
