package io.scrimplb.app.hosting.containers;

import com.fasterxml.jackson.databind.JsonNode;
import io.scrimplb.app.hosting.containers.engine.Container;
import io.scrimplb.app.hosting.containers.engine.EngineClient;
import io.scrimplb.app.hosting.containers.engine.Image;
import io.scrimplb.app.hosting.containers.engine.ImageOrigin;
import io.scrimplb.app.platform.peers.Codec;
import io.scrimplb.app.platform.process.state.SavedState;
import io.scrimplb.app.platform.process.state.SavedStates;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.stream.Collectors;

/**
 * Finds the labels and variables of the containers' images, and remembers them across restarts.
 *
 * <p>With the containerd store, a build drops the old image while its containers run. An image's ID is a digest of its
 * content, so what was once seen under that ID stays true. But it includes only the variables that were
 * wanted then, so each process asks the engine first. Not thread-safe; belongs to the watcher's worker.
 */
final class ContainerImages {
    /** A larger description is not saved, so that one image cannot make the file too large for all. */
    private static final int MAX_SAVED_CHARS = 64 * 1024;

    private record Saved(String id, Map<String, String> labels, Map<String, String> variables) {
        static final Codec<Saved> CODEC = Codec.of(Saved.class);
    }

    private final EngineClient engine;
    private final Executor worker;
    private final Optional<SavedState> file;
    private final Map<String, Image> byId = new TreeMap<>();

    /** The IDs that were loaded from the file, and about which this process has not asked the engine yet. */
    private final Set<String> unconfirmed = new HashSet<>();

    /** @param files empty if this process has no state directory */
    ContainerImages(EngineClient engine, Executor worker, Optional<SavedStates> files) {
        this.engine = engine;
        this.worker = worker;
        this.file = files.map(own -> own.file(
                "container-images" + SavedStates.NOT_BACKED_UP,
                "after a restart, a container whose image has been replaced is not served"));
    }

    /** Reads what an earlier process has seen. This method blocks. */
    void load() {
        file.map(saved -> saved.readLines(Saved.CODEC.decoder()::decode))
                .orElse(List.of())
                .forEach(saved -> byId.put(saved.id(), new Image(saved.labels(), saved.variables(), Optional.empty())));
        unconfirmed.addAll(byId.keySet());
    }

    /**
     * Returns the image of a container, or {@link Image#GONE}.
     *
     * @param inspection the engine's description of the container
     */
    CompletableFuture<Image> of(Container container, JsonNode inspection) {
        Image known = byId.get(container.image());
        if (known != null && !unconfirmed.contains(container.image())) {
            return CompletableFuture.completedFuture(known);
        }
        return engine.get("/images/" + container.image() + "/json")
                .thenCompose(json -> {
                    if (json.isObject()) {
                        return parsed(json);
                    }
                    return known == null ? rebuiltWithoutChange(inspection) : CompletableFuture.completedFuture(known);
                })
                .thenApplyAsync(image -> remember(container.image(), image), worker);
    }

    /** Each build has a new ID, even if nothing has changed. Compose then keeps the container of the dropped image. */
    private CompletableFuture<Image> rebuiltWithoutChange(JsonNode inspection) {
        CompletableFuture<Image> gone = CompletableFuture.completedFuture(Image.GONE);
        return ImageOrigin.of(inspection)
                .map(origin ->
                        engine.get(origin.path()).thenCompose(json -> origin.isDescribedBy(json) ? parsed(json) : gone))
                .orElse(gone);
    }

    private static CompletableFuture<Image> parsed(JsonNode json) {
        return CompletableFuture.completedFuture(Image.of(json, VirtualHostVariables.NAMES));
    }

    private Image remember(String id, Image image) {
        if (image.failure().isEmpty()) {
            unconfirmed.remove(id);
            if (!image.equals(byId.put(id, image))) {
                save();
            }
        }
        return image;
    }

    /** Forgets the images that none of the engine's containers uses. */
    void retain(List<Container> all) {
        if (byId.keySet().retainAll(all.stream().map(Container::image).collect(Collectors.toSet()))) {
            save();
        }
    }

    private void save() {
        List<Saved> all = byId.entrySet().stream()
                .map(entry -> new Saved(
                        entry.getKey(),
                        entry.getValue().labels(),
                        entry.getValue().variables()))
                .toList();
        var unused = file.map(saved -> saved.save(() -> all.stream()
                .map(Saved.CODEC.encoder())
                .filter(line -> line.length() <= MAX_SAVED_CHARS)
                .map(line -> line + '\n')
                .collect(Collectors.joining())));
    }
}
