package io.scrimplb.app.hosting.containers.engine;

import com.fasterxml.jackson.databind.JsonNode;
import io.scrimplb.app.hosting.containers.engine.EngineReplies.Inspection;
import io.scrimplb.app.hosting.containers.engine.EngineReplies.Manifest;
import io.scrimplb.io.Json;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * Where the image of a container came from, as Docker reports it with the containerd store.
 *
 * @param name the name that the container was created with, which may stand for another image by now
 * @param manifest the digest of the image's manifest, which covers its labels and variables
 */
public record ImageOrigin(String name, String manifest) {
    private static final Pattern NAME = Pattern.compile("[A-Za-z0-9][A-Za-z0-9_.:/@-]{0,511}");

    /** Parses the response of {@code /containers/ID/json}. */
    public static Optional<ImageOrigin> of(JsonNode container) {
        Inspection reply = Json.read(container, Inspection.class);
        return reply.config()
                .map(EngineReplies.Config::image)
                .filter(NAME.asMatchPredicate())
                .flatMap(name -> reply.imageManifestDescriptor().map(found -> new ImageOrigin(name, found.digest())));
    }

    /** Returns the request for the image that has this name now. */
    public String path() {
        return "/images/" + name + "/json?manifests=1";
    }

    /**
     * Returns whether the reply to {@link #path} describes the same content. With several platforms on the machine, it
     * does not say which of them it describes.
     */
    public boolean isDescribedBy(JsonNode image) {
        return image.isObject()
                && Json.read(image, Inspection.class).manifests().stream()
                        .filter(found -> found.kind().equals("image")
                                && found.available().orElse(false))
                        .map(Manifest::id)
                        .toList()
                        .equals(List.of(manifest));
    }
}
