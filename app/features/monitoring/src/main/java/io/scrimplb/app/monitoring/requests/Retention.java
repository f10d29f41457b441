package io.scrimplb.app.monitoring.requests;

import io.scrimplb.app.monitoring.requests.RequestFiles.Span;
import java.io.IOException;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/** Keeps the files of the request log within their time and their space. Blocks. Not thread-safe. */
final class Retention {
    private static final long HOUR_MILLIS = TimeUnit.HOURS.toMillis(1);

    /** One hour gets at most a fifth of the space, which also limits the time and the space that thinning it takes. */
    private static final int FILE_SHARE = 5;

    /** The hours of the last day get more space the more recent they are. Older hours all get the same. */
    private static final int FAVOURED_HOURS = 24;

    /** A file that keeps more than this part of its size has about one request left of each group. */
    private static final double EXHAUSTED = 0.9;

    private final RequestFiles files;
    private final long maxBytes;

    /** The files that thinning cannot shrink, with their sizes at that time. */
    private final Map<Span, Long> exhausted = new HashMap<>();

    Retention(RequestFiles files, long maxBytes) {
        this.files = files;
        this.maxBytes = maxBytes;
    }

    /** Deletes the files that have no request after the given time. */
    void deleteBefore(long millis) throws IOException {
        files.deleteUnfinished();
        for (Span file : files.list()) {
            if (file.endMillis() <= millis) {
                files.delete(file);
            }
        }
    }

    /** Returns whether {@link #makeRoom} has anything to do. */
    boolean isExceeded() {
        Map<Span, Long> sizes = sizes();
        return total(sizes) > maxBytes || oversized(sizes).isPresent();
    }

    /** Thins the largest files until all fit. If that is not enough, deletes the oldest. */
    void makeRoom(long nowMillis) throws IOException {
        Map<Span, Long> sizes = sizes();
        for (Optional<Span> file = oversized(sizes); file.isPresent(); file = oversized(sizes)) {
            thin(file.get(), sizes);
        }
        while (total(sizes) > maxBytes) {
            Optional<Span> largest = thinnable(sizes)
                    .max(Comparator.comparingLong(file -> file.getValue() * ageInHours(file.getKey(), nowMillis)))
                    .map(Map.Entry::getKey);
            if (largest.isPresent()) {
                thin(largest.get(), sizes);
            } else {
                Span oldest = sizes.keySet().iterator().next();
                files.delete(oldest);
                sizes.remove(oldest);
            }
        }
    }

    /** Returns the size of each file, oldest first. */
    private Map<Span, Long> sizes() {
        Map<Span, Long> sizes = new LinkedHashMap<>();
        files.list().forEach(file -> sizes.put(file, files.size(file)));
        exhausted.entrySet().retainAll(sizes.entrySet());
        return sizes;
    }

    private static long total(Map<Span, Long> sizes) {
        return sizes.values().stream().mapToLong(Long::longValue).sum();
    }

    private Stream<Map.Entry<Span, Long>> thinnable(Map<Span, Long> sizes) {
        return sizes.entrySet().stream().filter(file -> !exhausted.containsKey(file.getKey()));
    }

    private Optional<Span> oversized(Map<Span, Long> sizes) {
        return thinnable(sizes)
                .filter(file -> file.getValue() > maxBytes / FILE_SHARE)
                .map(Map.Entry::getKey)
                .findFirst();
    }

    private static long ageInHours(Span file, long nowMillis) {
        return Math.min(FAVOURED_HOURS, 1 + Math.abs(nowMillis - file.startMillis()) / HOUR_MILLIS);
    }

    private void thin(Span file, Map<Span, Long> sizes) throws IOException {
        long before = files.size(file);
        Thinning.shrink(files, file, before / 2);
        long after = files.size(file);
        sizes.put(file, after);
        if (after >= before * EXHAUSTED) {
            exhausted.put(file, after);
        }
    }
}
