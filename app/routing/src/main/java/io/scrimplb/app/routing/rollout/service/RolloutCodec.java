package io.scrimplb.app.routing.rollout.service;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonInclude.Include;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonUnwrapped;
import io.scrimplb.app.model.application.ApplicationVersion;
import io.scrimplb.app.routing.rollout.RolloutMessage;
import io.scrimplb.app.routing.rollout.RolloutMessage.Reach;
import io.scrimplb.app.routing.rollout.RolloutState;
import io.scrimplb.app.routing.rollout.RolloutState.Mark;
import io.scrimplb.app.routing.rollout.SourceVersions;
import io.scrimplb.app.routing.rollout.VersionSample;
import io.scrimplb.io.Json;
import io.scrimplb.proxy.telemetry.LatencyDistribution;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Converts rollout messages to and from JSON, with one message per line. Lines that cannot be parsed are skipped. A
 * change that older readers would misinterpret requires a new {@link #FORMAT}. Thread-safe.
 */
final class RolloutCodec {
    private static final int FORMAT = 1;

    private record Line(
            @JsonProperty("v") int format,
            String application,
            long decidedAt,
            String current,
            long chosenAt,
            long since,
            String canary,
            int step,
            long stepAt,
            List<MarkedVersion> marks,
            List<MarkedVersion> rollBacks,
            Reach reach,
            List<String> serving,
            Optional<Evidence> evidence,
            Optional<Duration> knownFor,
            @JsonInclude(Include.NON_EMPTY) List<SourceVersions> sources) {
        RolloutMessage toMessage() {
            RolloutState state = new RolloutState(
                    Math.max(0, decidedAt),
                    new RolloutState.Choice(ApplicationVersion.of(current), chosenAt, Math.max(0, since)),
                    new RolloutState.Step(ApplicationVersion.of(canary), Math.max(0, step), stepAt),
                    MarkedVersion.toMap(marks),
                    MarkedVersion.toMap(rollBacks));
            return new RolloutMessage(
                    application,
                    state,
                    serving.stream().map(ApplicationVersion::of).toList(),
                    reach,
                    evidence.map(Evidence::toEvidence),
                    knownFor.orElse(RolloutMessage.ALWAYS),
                    sources);
        }
    }

    private record MarkedVersion(
            String version, @JsonUnwrapped Mark mark) {
        static List<MarkedVersion> listOf(SortedMap<ApplicationVersion, Mark> marks) {
            return marks.entrySet().stream()
                    .map(entry -> new MarkedVersion(entry.getKey().text(), entry.getValue()))
                    .toList();
        }

        static SortedMap<ApplicationVersion, Mark> toMap(List<MarkedVersion> list) {
            SortedMap<ApplicationVersion, Mark> marks = new TreeMap<>();
            list.forEach(marked -> marks.put(ApplicationVersion.of(marked.version()), marked.mark()));
            return marks;
        }
    }

    private record Evidence(String version, Sample current, Sample canary, boolean fit) {
        static Evidence of(RolloutMessage.Evidence evidence) {
            return new Evidence(
                    evidence.version().text(),
                    Sample.of(evidence.current()),
                    Sample.of(evidence.canary()),
                    evidence.fit());
        }

        RolloutMessage.Evidence toEvidence() {
            return new RolloutMessage.Evidence(
                    ApplicationVersion.of(version), current.toSample(), canary.toSample(), fit);
        }
    }

    private record Sample(long requests, long failures, Buckets latencies) {
        static Sample of(VersionSample sample) {
            return new Sample(sample.requests(), sample.failures(), Buckets.of(sample.latencies()));
        }

        VersionSample toSample() {
            return new VersionSample(requests, failures, latencies.toDistribution());
        }
    }

    private record Buckets(List<Long> counts) {
        static Buckets of(LatencyDistribution latencies) {
            return new Buckets(IntStream.range(0, LatencyDistribution.BUCKETS)
                    .mapToObj(latencies::count)
                    .toList());
        }

        LatencyDistribution toDistribution() {
            LatencyDistribution latencies = new LatencyDistribution();
            for (int bucket = 0; bucket < Math.min(counts.size(), LatencyDistribution.BUCKETS); bucket++) {
                latencies.add(bucket, Math.max(0, counts.get(bucket)));
            }
            return latencies;
        }
    }

    private RolloutCodec() {}

    /**
     * Encodes a message as one line without a line terminator. A line for a peer usually has a few hundred characters,
     * and at most about ten thousand.
     */
    static String write(RolloutMessage message) {
        RolloutState state = message.state();
        return Json.text(new Line(
                FORMAT,
                message.application(),
                state.decidedAt(),
                state.choice().version().text(),
                state.choice().at(),
                state.choice().since(),
                state.step().canary().text(),
                state.step().passed(),
                state.step().at(),
                MarkedVersion.listOf(state.marks()),
                MarkedVersion.listOf(state.rollBacks()),
                message.reach(),
                message.serving().stream().map(ApplicationVersion::text).toList(),
                message.evidence().map(Evidence::of),
                message.knownFor().compareTo(RolloutMessage.ALWAYS) < 0
                        ? Optional.of(message.knownFor())
                        : Optional.empty(),
                message.sources()));
    }

    static List<RolloutMessage> read(String lines) {
        return lines.lines().flatMap(RolloutCodec::readLine).toList();
    }

    private static Stream<RolloutMessage> readLine(String text) {
        try {
            Line line = Json.read(text, Line.class);
            return line.format() == FORMAT ? Stream.of(line.toMessage()) : Stream.empty();
        } catch (IllegalArgumentException notUnderstood) {
            return Stream.empty();
        }
    }
}
