package io.scrimplb.app.roles.balancer;

import static io.scrimplb.app.model.problem.ProblemCode.arg;

import com.fasterxml.jackson.databind.JsonNode;
import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.model.schema.ConfigJson;
import io.scrimplb.app.platform.admin.Access;
import io.scrimplb.app.platform.admin.AdminRequest;
import io.scrimplb.app.platform.admin.Change;
import io.scrimplb.app.platform.admin.Reply;
import io.scrimplb.app.platform.admin.Resource;
import io.scrimplb.app.platform.api.ReplicatedReply;
import io.scrimplb.app.platform.certificates.CertificateFileWatcher;
import io.scrimplb.app.platform.config.ClusterSettings;
import io.scrimplb.app.platform.config.MachineSettings;
import io.scrimplb.app.platform.config.file.SourceFile;
import io.scrimplb.app.platform.feature.Feature;
import io.scrimplb.app.platform.feature.FeatureContext;
import io.scrimplb.app.platform.peers.Codec;
import io.scrimplb.app.platform.peers.MapStorage;
import io.scrimplb.app.platform.peers.PeerView;
import io.scrimplb.app.platform.peers.Replication;
import io.scrimplb.app.platform.peers.SealedTable;
import io.scrimplb.app.platform.peers.TableDefinition;
import io.scrimplb.app.platform.process.Problems;
import io.scrimplb.app.platform.process.Worker;
import io.scrimplb.app.platform.process.state.Restoration.MergedFiles;
import io.scrimplb.app.platform.process.state.SavedState;
import io.scrimplb.app.platform.process.state.SavedStates;
import io.scrimplb.app.routing.LocalAddresses;
import io.scrimplb.app.routing.catalogue.RoutingProblem;
import io.scrimplb.io.Json;
import io.scrimplb.io.TimeLimit;
import io.scrimplb.membership.Member;
import java.nio.file.Files;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BinaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Publishes the {@link ClusterSettings} of this load balancer's own configuration, and passes those of the others to
 * {@link ActiveConfig}. They contain keys and passwords, so they are encrypted for each peer. A load balancer that has
 * never had a peer saves nothing. Thread-safe.
 */
public final class SettingsTable implements Feature {
    private static final String FILE = SavedStates.SETTINGS;

    /** Room for a configuration file of the maximum size with its pages and certificates, escaped and in Base64. */
    private static final int MAX_ENTRY_CHARS = 8 * SourceFile.MAX_BYTES;

    /** Maximum number of load balancers with settings. As many without any are remembered. */
    private static final int MAX_ENTRIES = 100;

    /** How long to wait for the control thread, or for the other load balancers. */
    private static final Duration WAIT = Duration.ofSeconds(5);

    private static final Duration POLL = Duration.ofMillis(10);

    /**
     * @param count the number of settings
     * @param secret the {@link PublishedSettings} as JSON
     */
    record Entry(String id, long stampMillis, int count, String secret) implements SealedTable.Entry<Entry> {
        @Override
        public Entry withSecret(String other) {
            return new Entry(id, stampMillis, count, other);
        }

        PublishedSettings read() {
            return Json.read(secret, PublishedSettings.class);
        }

        @Override
        public String toString() {
            return "Entry[" + id + "]";
        }
    }

    private static final TableDefinition<Entry> DEFINITION = TableDefinition.of(
                    "settings", Codec.of(Entry.class).lines(), Entry::id, Entry::stampMillis)
            .withMaxEntryChars(MAX_ENTRY_CHARS);

    private final String id;
    private final BalancerCore balancer;
    private final CertificateFileWatcher certificateFiles;
    private final List<SavedState> files;
    private final Worker worker = Worker.named("settings");
    private final MapStorage<Entry> storage;
    private final SealedTable<Entry> table;
    private final Problems problems = new Problems();

    /** The parsed entries, by ID. */
    private volatile Map<String, PublishedSettings> published = Map.of();

    private volatile Optional<SettingsChoice> choice = Optional.empty();

    /** Whether the certificate files have been read, without which the entry would be incomplete. */
    private volatile boolean started;

    /** Whether publishing waits until the operator has put filters back, or has ended them. */
    private volatile boolean awaitsFilters;

    private volatile boolean wasUpgraded;

    /** See {@link SettingsChoice#successors}. The guards keep the outcome, so it is not saved. Used on the worker. */
    private final Map<PublishedSettings.Setting, Long> successors = new HashMap<>();

    /** @param id identifies this load balancer and its disk */
    SettingsTable(String id, BalancerCore balancer, CertificateFileWatcher certificateFiles) {
        this.id = id;
        this.balancer = balancer;
        this.certificateFiles = certificateFiles;
        this.files = balancer.files()
                .withCopy(
                        FILE,
                        "after a restart, the settings of the other load balancers are missing until one of them is reached");
        Comparator<Entry> oldestFirst =
                Comparator.comparingLong(Entry::stampMillis).thenComparing(Entry::secret);
        this.storage = new MapStorage<>(DEFINITION, BinaryOperator.maxBy(oldestFirst), files.get(0), MAX_ENTRIES);
        storage.limitOnly(entry -> entry.count() > 0);
        storage.keepNewest(entry -> entry.count() == 0, Entry::stampMillis, entry -> 1, MAX_ENTRIES);
        storage.unreadableIf(entry -> !entry.read().id().equals(entry.id()));
        this.table = new SealedTable<>(
                DEFINITION, storage, "settings-hello", balancer.peers(), balancer.roster(), worker, this::isTrusted);
    }

    /** A restore keeps the entries that are on the disk, because the backup may have users that were removed since. */
    public static MergedFiles mergedOnRestore() {
        return MergedFiles.ofTableWithCopy(FILE, DEFINITION.codec().decoder()::decode);
    }

    /** Until our own entry exists, a new peer would take the table for complete. */
    private boolean isTrusted(Member peer) {
        return storage.get(id).isPresent()
                && balancer.cluster().membership().isPresent()
                && balancer.access().directory().isCurrent(peer);
    }

    @Override
    public void open(FeatureContext context) {
        if (!storage.loadWithCopy(files.get(1))) {
            context.reportDamagedTable(() -> worker.execute(storage::rewrite));
        }
        wasUpgraded = Files.exists(balancer.files().path(SavedStates.SETTINGS_BEFORE_UPGRADE));
        readEntries();
        if (!published.isEmpty()) {
            balancer.config().adopt(new SettingsChoice(wanted(""), published.values()).offers());
        }
        storage.onChange(changed -> readEntries());
        table.open(context, "waiting for the other load balancers to send their settings", this::update);
        balancer.peers().watch(worker, view -> update());
        context.addProblems(problems);
        context.addProblems(() -> choice.map(
                        known -> known.leftovers(balancer.config().own().clusterSettings(), this::hasLeft))
                .orElse(List.of()));
        context.addCheck(() -> {
            if (awaitsFilters) {
                worker.execute(this::update);
            }
        });
        context.addResources(
                List.of(new Resource("DELETE", "/api/v1/load-balancers/{name}/settings", Access.OPERATE, this::drop)));
    }

    private void readEntries() {
        published = storage.values().stream().collect(Collectors.toMap(Entry::id, Entry::read));
    }

    @Override
    public void start() {
        started = true;
        certificateFiles.onChange(() -> worker.execute(this::update));
        worker.execute(this::update);
    }

    /** Publishes a configuration that has been reloaded, and waits briefly until the other load balancers have it. */
    void publish() {
        TimeLimit.awaitOrElse(
                worker.submit(this::update).thenCompose(sent -> sent).thenApply(sent -> true), WAIT, false);
    }

    /** Returns the settings in the configuration of each load balancer, except those that another one keeps to itself. */
    public List<MachineSettings> byMachine() {
        Map<String, JsonNode> own = new LinkedHashMap<>();
        balancer.config()
                .own()
                .clusterSettings()
                .values()
                .forEach((name, value) -> own.put(name, ConfigJson.toJson(value)));
        Stream<MachineSettings> others = published.values().stream()
                .filter(entry -> !entry.id().equals(id))
                .sorted(Comparator.comparing(PublishedSettings::machine))
                .map(entry -> new MachineSettings(
                        entry.machine(),
                        hasLeft(entry) ? MachineSettings.Author.FORMER : MachineSettings.Author.PEER,
                        values(entry)));
        return Stream.concat(
                        Stream.of(new MachineSettings(balancer.identity().name(), MachineSettings.Author.SELF, own)),
                        others)
                .toList();
    }

    /** Returns whether another load balancer of the given name has published any setting. */
    boolean hasSettingsOf(String machine) {
        return published.values().stream()
                .anyMatch(entry -> !entry.id().equals(id)
                        && entry.machine().equals(machine)
                        && !entry.settings().isEmpty());
    }

    /** Waits briefly until the settings of the load balancers that have just joined are in use. */
    public void awaitArrival() {
        var limit = new TimeLimit(WAIT);
        while (table.isFetching() && !limit.isOver() && !Thread.currentThread().isInterrupted()) {
            LockSupport.parkNanos(POLL.toNanos());
        }
    }

    /** Runs on the worker. The future completes when the peers have saved our entry, if that has changed. */
    private CompletableFuture<?> update() {
        CompletableFuture<?> sent = CompletableFuture.completedFuture(true);
        Optional<PeerView> view = balancer.peers().view();
        if (!started
                || view.isEmpty()
                || (published.isEmpty() && view.get().others().isEmpty() && !wasUpgraded)) {
            return sent;
        }
        String process = view.get().self().id();
        PublishedSettings wanted = wanted(process);
        var next = new SettingsChoice(wanted, published.values());
        ClusterSettings present = balancer.config().own().clusterSettings();
        List<Problem> found = new ArrayList<>(next.differences(present));

        PublishedSettings former = published.get(id);
        if (former == null) {
            sent = put(List.of(wanted));
        } else if (table.isCaughtUp() && !view.get().otherIds().contains(former.process())) {
            // The peers may have a later entry of ours than this disk, so it is replaced only once they have been
            // asked.
            boolean differs = !values(wanted).equals(values(former));
            boolean hasLostFile = differs && wanted.hasLostFileOf(former);
            awaitsFilters = differs && hasLostFilters();
            if (hasLostFile) {
                found.add(RoutingProblem.SETTINGS_HELD_BACK.about(
                        wanted.machine(),
                        arg("file", former.file().orElseThrow().id())));
            }
            PublishedSettings entry = awaitsFilters || wanted.hasLostFileOf(former)
                    ? former.confirmedBy(author(process))
                    : wanted.withRemovals(
                            next.removalsSince(former, present, balancer.clock().millis()));
            successors.putAll(next.successors(former, entry));
            sent = entry.equals(former) ? sent : put(List.of(entry));
        }
        successors.keySet().removeIf(setting -> !next.leads(setting));
        if (balancer.config().adopt(next.offers(successors))) {
            balancer.useAdoptedSettings();
        }
        choice = Optional.of(next);
        problems.set(found);
        return sent;
    }

    private PublishedSettings.Author author(String process) {
        return new PublishedSettings.Author(
                id, balancer.identity().name(), process, LocalAddresses.namespace(), wasUpgraded);
    }

    private PublishedSettings wanted(String process) {
        return PublishedSettings.of(
                author(process),
                balancer.config().own(),
                certificateFiles.own(),
                Optional.ofNullable(published.get(id)),
                balancer.clock().millis());
    }

    private static Map<String, JsonNode> values(PublishedSettings entry) {
        return entry.settings().stream()
                .collect(Collectors.toMap(PublishedSettings.Setting::name, PublishedSettings.Setting::value));
    }

    /** An omission must not open the other load balancers either. Without an answer, the question is repeated later. */
    private boolean hasLostFilters() {
        var answer = new CompletableFuture<Boolean>();
        var unused = balancer.control().change(registry -> {
            answer.complete(registry.hasLostOwnFilters());
            return false;
        });
        return TimeLimit.awaitOrElse(answer, WAIT, true);
    }

    private CompletableFuture<Replication> put(List<PublishedSettings> changed) {
        return table.put(changed.stream().map(this::stamped).toList());
    }

    private Entry stamped(PublishedSettings settings) {
        long stamp = balancer.roster()
                .stampAfter(storage.get(settings.id()).map(Entry::stampMillis).orElse(0L));
        return new Entry(settings.id(), stamp, settings.settings().size(), Json.text(settings));
    }

    /** Returns whether an author is neither present nor expected back. */
    private boolean hasLeft(PublishedSettings author) {
        return !author.id().equals(id)
                && !author.settings().isEmpty()
                && balancer.peers()
                        .view()
                        .filter(view -> !view.otherIds().contains(author.process()))
                        .isPresent()
                && balancer.roster().away().stream()
                        .noneMatch(name -> name.equals(author.machine()) || name.startsWith(author.machine() + " ("));
    }

    private Reply drop(AdminRequest request) {
        String name = request.variable("name");
        List<PublishedSettings> dropped = published.values().stream()
                .filter(entry -> entry.machine().equals(name) && hasLeft(entry))
                .map(PublishedSettings::dropped)
                .toList();
        if (dropped.isEmpty()) {
            return Reply.text(
                    404, "no load balancer of this name has left settings behind; if it is only away, revoke it first");
        }
        Replication saved =
                worker.submit(() -> put(dropped)).thenCompose(sent -> sent).join();
        return ReplicatedReply.of(saved, Json.object())
                .withChange(Change.of(Change.Kind.CONFIGURATION, name, "stripped of its settings"));
    }

    @Override
    public void close() {
        worker.close();
    }
}
