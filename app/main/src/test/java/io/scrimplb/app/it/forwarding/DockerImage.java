package io.scrimplb.app.it.forwarding;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.scrimplb.app.it.rig.Site;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;
import java.util.zip.GZIPOutputStream;

/** An image in the layout that skopeo calls {@code dir}: a manifest, and blobs named by their SHA-256. */
final class DockerImage {
    private static final String TYPE = "application/vnd.docker.";

    private DockerImage() {}

    /** @param layers their content, which is no archive: a registry does not look into it */
    static void write(Path directory, byte[]... layers) throws IOException {
        Files.writeString(directory.resolve("version"), "Directory Transport Version: 1.1\n");
        ObjectNode config = Site.object().put("architecture", "amd64").put("os", "linux");
        ArrayNode contents = config.putObject("rootfs").put("type", "layers").putArray("diff_ids");
        ObjectNode manifest =
                Site.object().put("schemaVersion", 2).put("mediaType", TYPE + "distribution.manifest.v2+json");
        ObjectNode configBlob = manifest.putObject("config");
        ArrayNode layerBlobs = manifest.putArray("layers");
        for (byte[] layer : layers) {
            contents.add("sha256:" + sha256(layer));
            blob(directory, layerBlobs.addObject(), "image.rootfs.diff.tar.gzip", gzip(layer));
        }
        blob(directory, configBlob, "container.image.v1+json", config.toString().getBytes(StandardCharsets.UTF_8));
        Files.writeString(directory.resolve("manifest.json"), manifest.toString());
    }

    private static void blob(Path directory, ObjectNode entry, String type, byte[] content) throws IOException {
        String digest = sha256(content);
        Files.write(directory.resolve(digest), content);
        entry.put("mediaType", TYPE + type).put("size", content.length).put("digest", "sha256:" + digest);
    }

    private static byte[] gzip(byte[] content) throws IOException {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream(content.length + 1_000);
        try (GZIPOutputStream gzip = new GZIPOutputStream(bytes)) {
            gzip.write(content);
        }
        return bytes.toByteArray();
    }

    private static String sha256(byte[] content) {
        try {
            return HexFormat.of().formatHex(MessageDigest.getInstance("SHA-256").digest(content));
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("every Java has SHA-256", e);
        }
    }
}
