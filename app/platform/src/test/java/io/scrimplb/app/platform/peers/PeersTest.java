package io.scrimplb.app.platform.peers;

import static org.assertj.core.api.Assertions.assertThat;

import io.scrimplb.app.platform.process.ManualWorker;
import io.scrimplb.membership.ClusterView;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

final class PeersTest {
    private final SimulatedNetwork network = new SimulatedNetwork();
    private final ManualWorker worker = new ManualWorker();
    private final Peers own = network.join("own", new Peers());
    private final Topic<String> other = network.join("other", new Peers()).topic("test", Codec.TEXT);
    private final List<String> events = new ArrayList<>();

    private void subscribe() {
        own.topic("test", Codec.TEXT).subscribe(worker, (from, text) -> events.add(text));
    }

    private void watch() {
        own.watch(worker, view -> {
            view.joined().forEach(member -> events.add("+" + member.id()));
            view.left().forEach(member -> events.add("-" + member.id()));
        });
    }

    @Test
    void viewsAndMessagesArriveInOrder() {
        watch();
        subscribe();

        other.broadcast("hello");
        network.partition("other");
        other.send("own", "lost");
        network.partition();
        other.broadcast("again");
        worker.runDue();

        assertThat(events).containsExactly("+other", "hello", "-other", "+other", "again");
    }

    @Test
    void aFullQueueDropsMessagesButNoViews() {
        watch();
        subscribe();
        int room = Topic.MAX_QUEUED_CHARS / Topic.OVERHEAD_CHARS;

        IntStream.range(0, room + 10).forEach(i -> other.broadcast(""));
        network.join("third", new Peers());
        worker.runDue();
        other.broadcast("later");
        worker.runDue();

        assertThat(events).hasSize(room + 3).endsWith("+third", "later");
    }

    @Test
    void aMessageThatCannotBeReadIsDropped() {
        own.topic("test", new Codec<Integer>(String::valueOf, Integer::parseInt))
                .subscribe(worker, (from, number) -> events.add(from.id() + number));

        other.broadcast("x");
        other.broadcast("1");
        worker.runDue();

        assertThat(events).containsExactly("other1");
    }

    @Test
    void aListIsSplitToFitAndOnlyAnItemThatIsTooLongIsLost() {
        subscribe();
        List<String> items =
                IntStream.range(0, 200).mapToObj(i -> i + "x".repeat(i * 37)).toList();
        List<String> sent = new ArrayList<>(items);
        sent.add(50, "y".repeat(Topic.MAX_CHARS + 1));

        other.sendSplit(List.of("own"), sent, part -> String.join("", part));
        worker.runDue();

        assertThat(events).hasSizeLessThan(40).allMatch(text -> text.length() <= Topic.MAX_CHARS);
        assertThat(String.join("", events)).isEqualTo(String.join("", items));
    }

    @Test
    void aFeatureThatIsLoadedOnDemandGetsTheFirstMessage() {
        own.onDemand("test", () -> {
            events.add("loaded");
            subscribe();
        });

        other.broadcast("first");
        other.broadcast("second");
        worker.runDue();

        assertThat(events).containsExactly("loaded", "first", "second");
    }

    @Test
    void whatTheFirstViewCausesIsSentEvenIfItComesDuringTheJoin() {
        Peers joining = new Peers();
        Topic<String> topic = joining.topic("test", Codec.TEXT);
        PeerView view = own.view().orElseThrow();
        topic.send("other", "too early");

        joining.viewChanged(new ClusterView(view.self(), view.all(), Set.of()));
        topic.broadcast("hello");
        joining.connect((to, name, text) -> events.add(text + " " + to));

        assertThat(events).containsExactly("hello other");
    }
}
