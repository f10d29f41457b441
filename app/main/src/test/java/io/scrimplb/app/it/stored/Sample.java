package io.scrimplb.app.it.stored;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import io.scrimplb.app.it.rig.HttpClientConnection.Reply;
import io.scrimplb.app.it.rig.Site;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * The files that a release has stored, and the answers that it gave with them.
 *
 * @param facts the content of {@code sample.json}
 */
record Sample(Path directory, JsonNode facts) {
    /** Maven's copy would keep the files of a sample that has been recorded again. */
    private static final Path ALL = Path.of("main/src/test/resources/stored").toAbsolutePath();

    /** The codes of problems and causes that come from the surroundings of a test, some of them only after a while. */
    private static final List<String> EXPECTED_CODES = List.of(
            // The test may not be allowed to open the default ports, or another process holds them.
            "standard-ports-unavailable",
            "port-not-bound",
            // The static backends have no server, because their filters answer all requests.
            "port-closed",
            // The ledger knows the load balancer at its recorded port, and counts it as a second one.
            "orchestrator-in-minority");

    /** @param kind {@code state} or {@code postgresql} */
    static List<Sample> all(String kind) throws IOException {
        List<Sample> samples = new ArrayList<>();
        try (Stream<Path> directories = Files.list(ALL)) {
            for (Path directory : directories.sorted().toList()) {
                if (directory.getFileName().toString().startsWith(kind + "-")) {
                    samples.add(new Sample(directory, Site.read(directory.resolve("sample.json"))));
                }
            }
        }
        return samples;
    }

    /** Returns the version of the format, with which the name of the directory ends. */
    int version() {
        return Integer.parseInt(toString().replaceFirst(".*-", ""));
    }

    /** @param pointer a JSON pointer into {@code sample.json} */
    String text(String pointer) {
        return facts.requiredAt(pointer).asText();
    }

    /** Copies the directory of a machine into {@code parent}, with the modes and times that its files had. */
    void copy(String machine, Path parent) throws IOException {
        for (Map.Entry<String, JsonNode> file : facts.required("files").properties()) {
            if (!Path.of(file.getKey()).startsWith(machine)) {
                continue;
            }
            String[] modeAndTime = file.getValue().asText().split(" ", -1);
            Path copy = parent.resolve(file.getKey());
            if (modeAndTime[0].startsWith("d")) {
                Files.createDirectory(copy);
            } else {
                Files.copy(directory.resolve(file.getKey()), copy);
                Files.setLastModifiedTime(copy, FileTime.fromMillis(Long.parseLong(modeAndTime[1])));
            }
            Files.setPosixFilePermissions(copy, PosixFilePermissions.fromString(modeAndTime[0].substring(1)));
        }
    }

    /** Waits until the API gives all recorded answers. It may add fields and entries. */
    void awaitAnswers(BalancerClient client) {
        await().ignoreExceptionsInstanceOf(IOException.class).untilAsserted(() -> {
            List<String> losses = new ArrayList<>();
            for (Map.Entry<String, JsonNode> answer : facts.required("answers").properties()) {
                losses.addAll(losses(answer.getKey(), answer.getValue(), client.get(answer.getKey())));
            }
            assertThat(losses).as("what the API no longer answers").isEmpty();
        });
    }

    private static List<String> losses(String place, JsonNode recorded, JsonNode present) {
        List<String> losses = new ArrayList<>();
        if (recorded.isObject()) {
            recorded.properties()
                    .forEach(field -> losses.addAll(
                            losses(place + " " + field.getKey(), field.getValue(), present.path(field.getKey()))));
        } else if (recorded.isArray()) {
            for (JsonNode entry : recorded) {
                if (present.valueStream()
                        .noneMatch(candidate -> losses(place, entry, candidate).isEmpty())) {
                    losses.add(place + " lacks " + entry);
                }
            }
        } else if (!recorded.equals(present)) {
            losses.add(place + " is '" + present + "' instead of " + recorded);
        }
        return losses;
    }

    /** Repeats the recorded requests. One that was refused must not get through even once. */
    void awaitVisits(BalancerClient client) {
        for (JsonNode visit : facts.required("visits")) {
            int status = visit.required("status").asInt();
            Map<String, String> headers = new LinkedHashMap<>();
            visit.required("headers")
                    .properties()
                    .forEach(header ->
                            headers.put(header.getKey(), header.getValue().asText()));
            Reply reply = await(visit.toString())
                    .ignoreExceptionsInstanceOf(IOException.class)
                    .until(
                            () -> client.visit(
                                    visit.required("tls").asBoolean(),
                                    visit.required("path").asText(),
                                    headers),
                            candidate -> candidate.status() == status || candidate.status() == 200);
            assertThat(reply.status()).as("%s", visit).isEqualTo(status);
            assertThat(reply.body())
                    .as("%s", visit)
                    .contains(visit.required("body").asText());
        }
    }

    /** Waits until the status has problems only with objects that had one in the recording, such as a closed route. */
    void awaitNoNewProblem(BalancerClient client) {
        List<String> known = new ArrayList<>();
        facts.required("problems").forEach(object -> known.add(object.asText()));
        await().untilAsserted(() -> assertThat(client.get("problems").required("problems"))
                .filteredOn(
                        problem -> !known.contains(problem.required("object").asText()))
                .filteredOn(problem -> problem.findValuesAsText("code").stream().noneMatch(EXPECTED_CODES::contains))
                .isEmpty());
    }

    @Override
    public String toString() {
        return directory.getFileName().toString();
    }
}
