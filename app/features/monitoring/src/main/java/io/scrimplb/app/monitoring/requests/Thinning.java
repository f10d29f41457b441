package io.scrimplb.app.monitoring.requests;

import io.scrimplb.app.monitoring.requests.RequestFiles.Span;
import io.scrimplb.app.monitoring.requests.SampledRequest.Kind;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/**
 * Shrinks a file by letting one request stand for several similar ones. The application that takes the most space loses
 * first, and its ordinary requests go before its failed and slow ones. The number of requests of each application, kind
 * and status in each five minutes stays the same.
 */
final class Thinning {
    private static final long STEP_MILLIS = TimeUnit.MINUTES.toMillis(5);

    /** Ordinary requests keep a tenth of their application's space, however many others have failed. */
    private static final int ORDINARY_SHARE = 10;

    private record Key(String application, Kind kind, String status, long step) {
        static Key of(Block at) {
            return new Key(at.text(Field.APPLICATION), at.kind(), at.text(Field.STATUS), at.endMillis() / STEP_MILLIS);
        }
    }

    /** Requests that may stand for each other. Each run of consecutive requests is replaced by one of them. */
    private static final class Group {
        private long bytes;
        private long count;

        /** The number of runs. */
        private long kept;

        private long seen;
        private long runWeight;
        private @Nullable SampledRequest choice;

        /** Adds a request, and returns the one to keep if that ends a run. */
        @Nullable
        SampledRequest add(Block at) {
            runWeight += at.weight();
            // Choosing in proportion to the weight leaves the expected count of every path and client unchanged.
            if (choice == null || ThreadLocalRandom.current().nextLong(runWeight) < at.weight()) {
                choice = at.request();
            }
            seen++;
            if (seen * kept / count == (seen - 1) * kept / count) {
                return null;
            }
            SampledRequest chosen = choice.withWeight(runWeight);
            choice = null;
            runWeight = 0;
            return chosen;
        }
    }

    /** The groups of one application. */
    private record Site(List<Group> trouble, List<Group> ordinary) {
        long bytes() {
            return bytesOf(trouble) + bytesOf(ordinary);
        }

        void limitTo(long maxBytes) {
            long forOrdinary =
                    Math.min(bytesOf(ordinary), Math.max(maxBytes / ORDINARY_SHARE, maxBytes - bytesOf(trouble)));
            limit(ordinary, forOrdinary);
            limit(trouble, maxBytes - forOrdinary);
        }

        private static long bytesOf(List<Group> groups) {
            return groups.stream().mapToLong(group -> group.bytes).sum();
        }

        private static void limit(List<Group> groups, long maxBytes) {
            long level = level(groups.stream().mapToLong(group -> group.bytes), maxBytes);
            for (Group group : groups) {
                group.kept = Math.max(1, group.count * Math.min(level, group.bytes) / group.bytes);
            }
        }
    }

    private final Map<Key, Group> groups = new HashMap<>();
    private BlockWriter block;

    private Thinning(Span file) {
        this.block = BlockWriter.first(file.startMillis());
    }

    /** Rewrites a file with about the given size. Blocks. */
    static void shrink(RequestFiles files, Span file, long maxBytes) throws IOException {
        Thinning thinning = new Thinning(file);
        byte[] buffer = new byte[Block.BYTES];
        files.read(file, false, buffer, thinning::count);
        thinning.plan(maxBytes);
        files.replace(file, sink -> {
            files.read(file, false, buffer, from -> thinning.copy(from, sink));
            sink.write(thinning.block);
        });
    }

    private boolean count(Block from) {
        while (from.next()) {
            Group group = groups.computeIfAbsent(Key.of(from), first -> new Group());
            group.count++;
            group.bytes += from.size();
        }
        return true;
    }

    private void plan(long maxBytes) {
        Map<String, Site> sites = new HashMap<>();
        groups.forEach((key, group) -> {
            Site site = sites.computeIfAbsent(key.application, first -> new Site(new ArrayList<>(), new ArrayList<>()));
            (key.kind.isTrouble() ? site.trouble : site.ordinary).add(group);
        });
        long level = level(sites.values().stream().mapToLong(Site::bytes), maxBytes);
        sites.values().forEach(site -> site.limitTo(level));
    }

    /** Returns the highest level to which the sizes can be cut so that their sum is within a limit (max-min fairness). */
    private static long level(LongStream sizes, long limit) {
        long[] ascending = sizes.sorted().toArray();
        long left = limit;
        for (int i = 0; i < ascending.length; i++) {
            long share = left / (ascending.length - i);
            if (ascending[i] > share) {
                return share;
            }
            left -= ascending[i];
        }
        return limit;
    }

    private boolean copy(Block from, RequestFiles.BlockSink sink) throws IOException {
        while (from.next()) {
            // A process that is being replaced may have appended requests since they were counted.
            Group group = groups.get(Key.of(from));
            SampledRequest kept = group == null ? from.request() : group.add(from);
            while (kept != null && !block.add(kept)) {
                sink.write(block);
                block = block.next();
            }
        }
        return true;
    }
}
