package io.scrimplb.app.access.auth.oidc;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.platform.peers.TableDefinition;
import io.scrimplb.app.platform.peers.TableSimulation;
import io.scrimplb.testing.Part;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class LogoutsHistoryTest {
    private static Sessions.Known session(int number) {
        User user = new User("user " + number % 3, "", "", List.of());
        return new Sessions.Known("id " + number, number % 3, new Session(user, number, false, 0), List.of());
    }

    @Test
    @Tag(Part.SLOW)
    void logoutsSurviveFaults() {
        TableSimulation.of((process, context) -> {
                    Logouts logouts = Logouts.open(process.peers, process.roster, process.files, process.worker());
                    return new TableSimulation.Replica(
                            number -> logouts.add(session(number)),
                            number -> logouts.contains(session(number)),
                            () -> IntStream.range(0, 100)
                                    .mapToObj(number -> logouts.contains(session(number)))
                                    .toList());
                })
                .withoutReadiness()
                .run();
    }

    @Test
    void aFloodOfLogoutsTakesNoMoreRoomAndRevivesNoCookie() {
        List<Logouts.Ended> flood = IntStream.range(0, 1_000)
                .mapToObj(number -> new Logouts.Ended(number % 200, number / 50, "id " + number))
                .toList();

        Logouts.Bucket bucket = flood.stream()
                .map(session -> new Logouts.Bucket("1", List.of(session)))
                .reduce(Logouts.Bucket::merge)
                .orElseThrow();

        assertThat(bucket.sessions()).hasSize(Logouts.SESSIONS_PER_BUCKET);
        assertThat(flood).allMatch(bucket::rejects);
        assertThat(bucket.rejects(new Logouts.Ended(0, 20, "new"))).isFalse();
    }

    @Test
    void aFloodOfLogoutsByOneUserEndsNoSessionOfAnotherUser() {
        List<Logouts.Ended> flood = IntStream.range(0, 1_000)
                .mapToObj(number -> new Logouts.Ended(1, number / 50, "id " + number))
                .toList();

        Logouts.Bucket bucket = flood.stream()
                .map(session -> new Logouts.Bucket("1", List.of(session)))
                .reduce(Logouts.Bucket::merge)
                .orElseThrow();

        assertThat(bucket.sessions()).hasSize(Logouts.SESSIONS_PER_USER);
        assertThat(flood).allMatch(bucket::rejects);
        assertThat(bucket.rejects(new Logouts.Ended(2, 0, "neighbour"))).isFalse();
    }

    @ParameterizedTest
    @ValueSource(ints = {8, 20, 64, 127})
    @Tag(Part.SLOW)
    void collidingAccountsEndNoSessionOfAnotherUser(int accounts) {
        List<Logouts.Ended> flood = IntStream.range(0, 1_000)
                .mapToObj(number -> new Logouts.Ended(number % accounts, number / 50, "id " + number))
                .toList();
        List<Logouts.Bucket> changes = new ArrayList<>();
        flood.forEach(session -> changes.add(new Logouts.Bucket("1", List.of(session))));

        Logouts.Bucket bucket = changes.stream().reduce(Logouts.Bucket::merge).orElseThrow();

        assertThat(bucket.rejects(new Logouts.Ended(-1, 0, "neighbour"))).isFalse();
        assertThat(bucket.sessions()).hasSizeLessThanOrEqualTo(Logouts.SESSIONS_PER_BUCKET);
        assertThat(flood).allMatch(bucket::rejects);
        Collections.shuffle(changes, new Random(accounts));
        assertThat(changes.stream().reduce(Logouts.Bucket::merge)).contains(bucket);
    }

    @Test
    void aSavedBucketNeedsNoCountOfUsers() throws Exception {
        var codec = TableDefinition.of("logouts", Logouts.Bucket.class, Logouts.Bucket::key)
                .codec();
        var saved = new Logouts.Bucket("1", List.of(new Logouts.Ended(1, 1, "id")), 0);

        String text = codec.encoder().apply(List.of(saved));

        assertThat(text).doesNotContain("users");
        assertThat(codec.decoder().decode(text)).containsExactly(saved);
    }
}
