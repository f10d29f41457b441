package io.scrimplb.app.access.lists;

import static io.scrimplb.app.model.problem.ProblemCode.arg;

import io.scrimplb.app.access.catalogue.AccessProblem;
import io.scrimplb.app.model.application.AllowedDirs;
import io.scrimplb.app.model.application.PathText;
import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.platform.config.file.FileStamp;
import io.scrimplb.app.platform.config.file.TimeLimitedReader;
import io.scrimplb.app.platform.process.PolledFile;
import io.scrimplb.app.platform.process.Worker;
import io.scrimplb.app.platform.process.state.StateDirectory;
import io.scrimplb.io.IoErrorText;
import io.scrimplb.io.UntrustedText;
import io.scrimplb.proxy.filter.AllowFilter;
import io.scrimplb.proxy.spec.AllowSpec;
import io.scrimplb.proxy.spec.ClientListSpec;
import io.scrimplb.proxy.spec.FilterSpec;
import io.scrimplb.proxy.spec.ProxySpec;
import io.scrimplb.proxy.spec.UpstreamSpec;
import io.scrimplb.proxy.transport.address.NetworkSet;
import io.scrimplb.seed.address.HostLookup;
import java.io.IOException;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.nio.charset.StandardCharsets;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.LongConsumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the files and host names of filters up to date. Thread-safe; no I/O is done while the instance's lock is held.
 *
 * <p>A faulty file or name protects more, never less. An allow list admits only the networks that can be read or
 * resolved now, and a deny list refuses these as well as its last good contents. A file that this machine
 * lacks is copied from another load balancer; see {@link SharedList}.
 */
public final class ExternalLists implements AutoCloseable {
    static final Duration TICK = Duration.ofSeconds(1);

    /** The interval between lookups of a host name. The JVM also caches an answer for 30 seconds. */
    static final Duration LOOKUP_INTERVAL = Duration.ofSeconds(10);

    /** The interval at which a file is checked. A changed file is read once two checks in a row find it the same. */
    static final Duration FILE_INTERVAL = Duration.ofSeconds(5);

    /** How long clients wait for a new file before its saved copy is used in the meantime. */
    static final Duration SAVED_COPY_DELAY = Duration.ofSeconds(5);

    /** How long clients wait for a missing file that no other load balancer knows, because its filter may be on the way. */
    private static final Duration UNKNOWN_FILE_WAIT = Duration.ofSeconds(5);

    /** Limits the threads that a hung disk can block. The limit applies to each file, so other files stay readable. */
    private static final int MAX_READS_PER_FILE = 2;

    private static final int MAX_ADDRESSES_PER_NAME = 64;
    private static final long MINUTE_NANOS = TimeUnit.MINUTES.toNanos(1);

    /** Postpones a list while it is being updated, so that a request for another update can be told apart. */
    private static final long NEVER_NANOS = Long.MAX_VALUE / 2;

    /** How long a list outlives its last filter, for requests that began under the previous configuration. */
    private static final Duration GRACE = Duration.ofSeconds(10);

    /** How long the list of another load balancer is kept without a filter. It may be the only copy that is left. */
    private static final Duration UNUSED_COPY_LIFETIME = Duration.ofDays(7);

    private static final String SAVED_SUFFIX = ".txt";
    private static final Logger log = LoggerFactory.getLogger(ExternalLists.class);

    /** Each kind of list has its own limits, so that a slow name server cannot delay the files. */
    private enum Kind {
        FILE("files", 64, 8, Duration.ofSeconds(30)),
        HOST("host names", 256, 8, Duration.ofSeconds(3));

        final String plural;
        final int maxLists;
        final int maxThreads;

        /** How long after its creation a list of this kind may keep clients waiting for its first contents. */
        final Duration maxWait;

        Kind(String plural, int maxLists, int maxThreads, Duration maxWait) {
            this.plural = plural;
            this.maxLists = maxLists;
            this.maxThreads = maxThreads;
            this.maxWait = maxWait;
        }
    }

    private record Name(Kind kind, String entry) {
        String path() {
            return entry.substring(ClientListSpec.FILE_PREFIX.length());
        }

        /** Returns the name of the file that holds the last good contents. */
        String savedAs() {
            return UUID.nameUUIDFromBytes(entry.getBytes(StandardCharsets.UTF_8)) + SAVED_SUFFIX;
        }

        static Name of(String entry) {
            return new Name(entry.startsWith(ClientListSpec.FILE_PREFIX) ? Kind.FILE : Kind.HOST, entry);
        }
    }

    private final Worker timer;
    private final Executor loaders;
    private final HostLookup lookup;
    private final StateDirectory saved;
    private final Supplier<AllowedDirs> allowedDirs;
    private final ListExchange exchange;
    private final long heapBytes;
    private final LongConsumer changed;
    private final Map<Name, WatchedList> lists = new LinkedHashMap<>();
    private final List<Name> loading = new ArrayList<>();
    private final Map<String, Problem> overLimit = new LinkedHashMap<>();
    private boolean closed;

    /** When each saved list was first found without a filter. Used only by the timer. */
    private final Map<String, Long> unusedSinceNanos = new HashMap<>();

    /**
     * @param loaders runs each task on a thread of its own
     * @param saved holds the last good contents of each list for the next process
     * @param allowedDirs other users may write to these directories, so symbolic links must not lead out of them
     * @param heapBytes the heap for all files together; an update briefly needs up to the same amount again
     * @param changed receives the heap in use after each change, and must arrange for another call of {@link #bind}
     */
    public ExternalLists(
            Worker timer,
            Executor loaders,
            HostLookup lookup,
            StateDirectory saved,
            Supplier<AllowedDirs> allowedDirs,
            ListExchange exchange,
            long heapBytes,
            LongConsumer changed) {
        this.timer = timer;
        this.loaders = loaders;
        this.lookup = lookup;
        this.saved = saved;
        this.allowedDirs = allowedDirs;
        this.exchange = exchange;
        this.heapBytes = heapBytes;
        this.changed = changed;
        timer.repeat(TICK, this::startDueUpdates);
        timer.repeat(Duration.ofMinutes(1), this::deleteUnusedCopies);
        exchange.open(this::sharedList, this::updateCopiesNow);
    }

    private synchronized Optional<SharedList> sharedList(String entry) {
        return Optional.ofNullable(lists.get(new Name(Kind.FILE, entry))).map(list -> list.shared);
    }

    private synchronized void updateCopiesNow(Predicate<String> entries) {
        for (WatchedList list : lists.values()) {
            if (list.lacksFile && entries.test(list.name.entry())) {
                list.dueNanos = timer.nanoTime();
            }
        }
        startDueUpdates();
    }

    /**
     * Connects the filters of a spec to their lists. Does not wait for new lists. Instead, a client whose access depends
     * on a new list waits for a limited time.
     */
    public ProxySpec bind(ProxySpec spec) {
        Map<Name, String> users = new LinkedHashMap<>();
        for (UpstreamSpec upstream : spec.upstreams()) {
            upstream.filters()
                    .forEach(filter -> names(filter).forEach(name -> users.putIfAbsent(name, upstream.name())));
        }
        removeAllExcept(users.keySet());
        for (WatchedList added : addMissing(users)) {
            if (added.name.kind() != Kind.FILE) {
                // The lookup may be queued behind slow ones. The saved copy has only a few lines.
                added.restoreIfPending();
            }
        }
        synchronized (this) {
            startDueUpdates();
            return spec.withRouting(
                    spec.routes(), spec.upstreams().stream().map(this::bound).toList());
        }
    }

    private static List<Name> names(FilterSpec filter) {
        return ClientListSpec.externalLists(filter).stream().map(Name::of).toList();
    }

    private UpstreamSpec bound(UpstreamSpec upstream) {
        List<FilterSpec> filters = new ArrayList<>(upstream.filters());
        filters.replaceAll(filter -> {
            List<WatchedList> used = names(filter).stream()
                    .map(lists::get)
                    .filter(Objects::nonNull)
                    .toList();
            long revision = used.stream().mapToLong(list -> list.revision).sum();
            return names(filter).isEmpty()
                    ? filter
                    : filter.map(list -> new AllowFilter.Bound(
                            (ClientListSpec) list,
                            used.stream()
                                    .flatMap(watched -> watched.seenBy(list))
                                    .toList(),
                            revision));
        });
        return filters.equals(upstream.filters()) ? upstream : upstream.withOnly(filters);
    }

    /** Adds the lists that are new and within the limits, and returns them. */
    private synchronized List<WatchedList> addMissing(Map<Name, String> users) {
        List<WatchedList> added = new ArrayList<>();
        overLimit.clear();
        users.forEach((name, application) -> {
            if (!lists.containsKey(name) && checkLimits(name, application)) {
                var list = new WatchedList(name);
                lists.put(name, list);
                added.add(list);
                if (list.isAwaited()) {
                    timer.after(name.kind().maxWait, () -> endWait(list));
                    if (name.kind() == Kind.FILE) {
                        timer.after(SAVED_COPY_DELAY, list::restoreIfSlow);
                    }
                }
            }
        });
        return added;
    }

    /** Returns whether there is room for a list, and records a problem if there is not. */
    private boolean checkLimits(Name name, String application) {
        Kind kind = name.kind();
        if (countOfKind(lists.keySet(), name) < kind.maxLists) {
            return true;
        }
        String limit = kind.maxLists + " " + kind.plural;
        overLimit.putIfAbsent(
                application,
                AccessProblem.LIST_LIMIT_REACHED.about(
                        application, arg("entry", UntrustedText.printable(name.entry())), arg("limit", limit)));
        return false;
    }

    private static long countOfKind(Collection<Name> names, Name like) {
        return names.stream().filter(name -> name.kind() == like.kind()).count();
    }

    private synchronized void removeAllExcept(Set<Name> used) {
        List<WatchedList> files = lists.values().stream()
                .filter(list -> list.name.kind() == Kind.FILE && !used.contains(list.name))
                .toList();
        lists.keySet().retainAll(used);
        if (!files.isEmpty()) {
            changed.accept(fileBytes());
        }
        // A long-lived connection keeps its filters reachable, and must not keep a large list in memory with them.
        files.forEach(list -> timer.after(GRACE, list::forget));
    }

    /** Blocks for as long as a client would have to wait for any list. */
    public synchronized void awaitNewLists() {
        try {
            while (lists.values().stream().anyMatch(WatchedList::isAwaited)) {
                wait();
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private synchronized void endWait(WatchedList list) {
        list.awaited = false;
        notifyAll();
        list.waiters.forEach(list::wake);
    }

    /** Deletes a copy only if it is found unused twice, so that it survives the restart of an application. */
    private void deleteUnusedCopies() {
        try {
            Set<String> unused = new HashSet<>(saved.names(SAVED_SUFFIX));
            synchronized (this) {
                lists.keySet().forEach(name -> unused.remove(name.savedAs()));
            }
            unusedSinceNanos.keySet().retainAll(unused);
            for (String file : unused) {
                Long since = unusedSinceNanos.putIfAbsent(file, timer.nanoTime());
                if (since != null
                        && (timer.nanoTime() - since > UNUSED_COPY_LIFETIME.toNanos()
                                || !new SavedList(saved, file).isCopy())) {
                    saved.delete(file);
                }
            }
        } catch (IOException e) {
            log.debug("cannot delete unused lists in {}: {}", saved.path(), IoErrorText.text(e));
        }
    }

    /** Starts the updates that have been due for the longest time. */
    private synchronized void startDueUpdates() {
        long now = timer.nanoTime();
        List<WatchedList> due = lists.values().stream()
                .filter(list -> list.dueNanos - now <= 0)
                .sorted(Comparator.comparingLong(list -> list.dueNanos - now))
                .toList();
        for (WatchedList list : due) {
            Name name = list.name;
            if (!closed && !loading.contains(name) && countOfKind(loading, name) < name.kind().maxThreads) {
                loaders.execute(list::update);
                loading.add(name);
                list.dueNanos = now + NEVER_NANOS;
            }
        }
    }

    private synchronized void finishUpdate(WatchedList list) {
        loading.remove(list.name);
        list.attempted = list.networks != null || list.problem != null;
        boolean expectsCopy = list.lacksFile && list.isPending();
        Duration interval = list.name.kind() == Kind.FILE ? FILE_INTERVAL : LOOKUP_INTERVAL;
        long now = timer.nanoTime();
        list.dueNanos = now + Math.min(list.dueNanos - now, (expectsCopy ? TICK : interval).toNanos());
        if (!expectsCopy) {
            endWait(list);
        }
        startDueUpdates();
    }

    private synchronized void publish(WatchedList list, NetworkSet networks) {
        // The first contents cannot revoke anyone's access, so admitted clients need not be checked again.
        if (list.networks() != null) {
            list.revision++;
        }
        list.networks = networks;
        changed.accept(fileBytes());
    }

    private synchronized void publishFile(WatchedList list, ListFile.Contents contents) {
        publishListed(list, contents.networks());
        if (contents.fault().isEmpty()) {
            publish(list, contents.networks());
            endWait(list);
        }
    }

    private synchronized void publishCopy(WatchedList list, ListVersion copy) {
        NetworkSet listed = copy.listed().map(ListVersion.Networks::set).orElse(null);
        if (list.listed != listed) {
            publishListed(list, listed);
        }
        if (list.networks != copy.good().set()) {
            publish(list, copy.good().set());
        }
        endWait(list);
    }

    private synchronized void publishListed(WatchedList list, @Nullable NetworkSet listed) {
        if (list.listed != null && !list.awaited) {
            list.revision++;
        }
        list.listed = listed;
        changed.accept(fileBytes());
    }

    private synchronized void publishIfAbsent(WatchedList list, NetworkSet networks) {
        if (list.networks == null) {
            publish(list, networks);
        }
    }

    /** Sets heap aside for the next contents of a file, so that files can be read without waiting for each other. */
    private synchronized void reserve(WatchedList list, long bytes) throws IOException {
        long left = heapBytes
                - lists.values().stream()
                        .filter(other -> other.name.kind() == Kind.FILE && other != list)
                        .mapToLong(other -> other.reservations.stream().reduce(other.memoryBytes(), Math::max))
                        .sum();
        if (bytes > left) {
            throw ListFile.needsMoreThan(left);
        }
        list.reservations.add(bytes);
    }

    private synchronized void release(WatchedList list, long bytes) {
        list.reservations.remove(Long.valueOf(bytes));
    }

    private synchronized long fileBytes() {
        return lists.values().stream()
                .filter(list -> list.name.kind() == Kind.FILE)
                .mapToLong(WatchedList::memoryBytes)
                .sum();
    }

    /** Describes the lists for which the first attempt to load them has not finished yet. */
    public synchronized List<String> pending() {
        return lists.values().stream()
                .filter(WatchedList::isPending)
                .map(list -> "the address list " + list + " is still being loaded")
                .toList();
    }

    public synchronized List<Problem> problems() {
        return Stream.concat(
                        overLimit.values().stream(),
                        lists.values().stream()
                                .map(list -> list.problem == null ? list.olderThanOther : list.problem)
                                .filter(Objects::nonNull))
                .toList();
    }

    @Override
    public synchronized void close() {
        closed = true;
        timer.close();
        exchange.close();
        lists.values().forEach(this::endWait);
    }

    /**
     * The networks that a file or host name has now. A file that has never been valid may be no list at all, so it has none.
     *
     * @param ifUnreadable what holds while the list cannot be read; null for "not known"
     */
    private record PresentNetworks(
            WatchedList list, @Nullable NetworkSet ifUnreadable) implements AllowFilter.ExternalList {
        @Override
        public @Nullable NetworkSet networks() {
            NetworkSet present = list.awaited || list.networks == null ? null : list.listed;
            return present == null ? ifUnreadable : present;
        }

        @Override
        public boolean isAwaited() {
            return list.isAwaited();
        }

        @Override
        public void addWaiter(Runnable waiter) {
            list.addWaiter(waiter);
        }

        @Override
        public void removeWaiter(Runnable waiter) {
            list.removeWaiter(waiter);
        }
    }

    /** One file or host name. At most one thread updates it at a time. */
    private final class WatchedList implements AllowFilter.ExternalList {
        final Name name;

        /** The last good contents. */
        volatile @Nullable NetworkSet networks;

        /** The networks that it has now, or null if it cannot be read. Usually the same set as {@code networks}. */
        volatile @Nullable NetworkSet listed;

        final SharedList shared;

        /** Whether the file is missing here, so that the networks come from another load balancer. */
        volatile boolean lacksFile;

        volatile @Nullable Problem problem;
        volatile @Nullable Problem olderThanOther;
        volatile boolean attempted;
        volatile boolean awaited;

        /** One entry for each suspended request. The proxy's memory budget limits the number of these requests. */
        final Set<Runnable> waiters = ConcurrentHashMap.newKeySet();

        // Guarded by the lock of the enclosing instance.
        long revision;
        long dueNanos = timer.nanoTime();

        /** The bytes reserved for reading the file and its saved copy. Only one of the results will be kept. */
        final List<Long> reservations = new ArrayList<>();

        // Used only by the updating thread.
        private final TimeLimitedReader reader = new TimeLimitedReader(Duration.ofMinutes(1), MAX_READS_PER_FILE);
        private List<String> addresses = List.of();
        private final PolledFile<FileStamp> polled = new PolledFile<>();
        private final long createdNanos = timer.nanoTime();
        private Instant modified = Instant.EPOCH;
        private long readNanos;
        private long stableNanos = timer.nanoTime();

        WatchedList(Name name) {
            this.name = name;
            this.awaited = !closed;
            this.shared = new SharedList(name.entry(), exchange, new SavedList(saved, name.savedAs()));
        }

        @Override
        public @Nullable NetworkSet networks() {
            // A saved copy may be out of date, so it is used only after the wait has ended.
            return awaited ? null : networks;
        }

        @Override
        public boolean isAwaited() {
            return awaited;
        }

        @Override
        public void addWaiter(Runnable waiter) {
            waiters.add(waiter);
            if (!awaited) {
                wake(waiter);
            }
        }

        @Override
        public void removeWaiter(Runnable waiter) {
            waiters.remove(waiter);
        }

        void wake(Runnable waiter) {
            if (waiters.remove(waiter)) {
                waiter.run();
            }
        }

        Stream<AllowFilter.ExternalList> seenBy(FilterSpec filter) {
            return filter instanceof AllowSpec
                    ? Stream.of(new PresentNetworks(this, null))
                    : Stream.of(this, new PresentNetworks(this, NetworkSet.NONE));
        }

        void forget() {
            shared.forget();
            networks = null;
            listed = null;
        }

        boolean isPending() {
            return !attempted;
        }

        long memoryBytes() {
            NetworkSet good = Objects.requireNonNullElse(networks, NetworkSet.NONE);
            NetworkSet present = listed;
            return good.memoryBytes() + (present == null || present == good ? 0 : present.memoryBytes());
        }

        void update() {
            try {
                if (name.kind() == Kind.FILE) {
                    pollFileOrCopy();
                } else {
                    resolve();
                }
            } catch (UnknownHostException e) {
                fail("The host name cannot be resolved");
            } catch (ListFile.UnusableException e) {
                fail(String.valueOf(e.getMessage()));
            } catch (IOException | RuntimeException e) {
                fail("It cannot be read: " + UntrustedText.printable(IoErrorText.text(e)));
            } finally {
                try {
                    if (name.kind() == Kind.FILE && !lacksFile) {
                        shared.ownFilePolled(networks, listed, modified);
                    }
                } finally {
                    finishUpdate(this);
                }
            }
        }

        private void pollFileOrCopy() throws IOException {
            try {
                pollFile(PathText.parse(name.path()));
                compareWithOthers();
            } catch (NoSuchFileException missing) {
                olderThanOther = null;
                // An editor may be replacing the file, so the first poll that misses it changes nothing.
                if (!lacksFile && listed != null && problem == null) {
                    throw missing;
                }
                lacksFile = true;
                updateCopy();
            }
        }

        /** A silent peer delays this, so it is left out when there are contents to pass on. */
        private void compareWithOthers() throws IOException {
            if (!lacksFile && shared.isOffering(networks, listed)) {
                olderThanOther = shared.findNewerFile()
                        .map(other -> AccessProblem.LIST_DIFFERS.about(toString(), arg("other", other)))
                        .orElse(null);
            }
        }

        private void updateCopy() throws IOException {
            List<Long> reserved = new ArrayList<>();
            try {
                SharedList.Copy copy = shared.findCopy(bytes -> {
                    reserve(this, bytes);
                    reserved.add(bytes);
                });
                if (copy.version().isPresent()) {
                    publishCopy(this, copy.version().get());
                    shared.use(copy.version().get());
                } else if (isWorthWaiting(copy.prospect())) {
                    return;
                }
                copy.fault().ifPresentOrElse(this::fail, () -> problem = null);
            } finally {
                reserved.forEach(bytes -> release(this, bytes));
            }
        }

        private boolean isWorthWaiting(SharedList.Prospect prospect) {
            return switch (prospect) {
                case NONE -> false;
                case POSSIBLE -> awaited && timer.nanoTime() - createdNanos < UNKNOWN_FILE_WAIT.toNanos();
                case LIKELY -> awaited;
            };
        }

        private InetAddress[] lookUp() throws IOException {
            try {
                InetAddress[] answer = lookup.resolve(name.entry());
                if (answer.length > MAX_ADDRESSES_PER_NAME) {
                    throw new ListFile.UnusableException(
                            "The host has more than " + MAX_ADDRESSES_PER_NAME + " addresses");
                }
                return answer;
            } catch (IOException e) {
                forgetIfFailedBefore();
                throw e;
            }
        }

        /** One failure is no reason to lock everybody out: an editor may be replacing the file, or a packet was lost. */
        private void forgetIfFailedBefore() {
            if (problem != null && listed != null) {
                publishListed(this, null);
            }
        }

        private void resolve() throws IOException {
            List<String> found = Stream.of(lookUp())
                    .map(InetAddress::getHostAddress)
                    .sorted()
                    .toList();
            if (listed == null || !found.equals(addresses)) {
                NetworkSet next = NetworkSet.parse(found);
                publishListed(this, next);
                publish(this, next);
                endWait(this);
                save(next);
                addresses = found;
            }
            problem = null;
        }

        private void pollFile(Path named) throws IOException {
            ListFile.Checked file = check(named);
            polled.observe(file.stamp());
            if (polled.isSettled() || isPending()) {
                stableNanos = timer.nanoTime();
                // An unusable file is retried even if it is unchanged, because memory may have become free.
                if (polled.hasChanged() || (problem != null && timer.nanoTime() - readNanos >= MINUTE_NANOS)) {
                    load(file);
                }
            } else if (timer.nanoTime() - stableNanos >= MINUTE_NANOS) {
                throw keepsChanging();
            }
        }

        private ListFile.Checked check(Path named) throws IOException {
            try {
                return reader.read(() -> ListFile.check(named, allowedDirs.get()));
            } catch (IOException e) {
                if (!(e instanceof NoSuchFileException)) {
                    forgetIfFailedBefore();
                }
                polled.reset();
                stableNanos = timer.nanoTime();
                throw e;
            }
        }

        private void load(ListFile.Checked file) throws IOException {
            polled.markHandled();
            readNanos = timer.nanoTime();
            ListFile.Contents contents;
            try {
                contents = readAndPublish(file).orElse(null);
            } catch (NoSuchFileException deleted) {
                contents = null;
            } catch (IOException e) {
                lacksFile = false;
                publishListed(this, null);
                throw e;
            }
            if (contents == null) {
                polled.reset();
                if (isPending()) {
                    throw keepsChanging();
                }
                return;
            }
            lacksFile = false;
            modified = file.stamp().modified().toInstant();
            NetworkSet read = contents.whole();
            problem = null;
            log.info("loaded the address list {} (networks: {})", this, read.size());
        }

        /** Returns empty if the file has changed since it was checked. */
        private Optional<ListFile.Contents> readAndPublish(ListFile.Checked file) throws IOException {
            long bytes = reader.read(file::measure);
            reserve(this, bytes);
            try {
                Optional<ListFile.Contents> read = reader.read(() -> file.readIfUnchanged(bytes));
                read.ifPresent(contents -> publishFile(this, contents));
                return read;
            } finally {
                release(this, bytes);
            }
        }

        private IOException keepsChanging() {
            return new ListFile.UnusableException(
                    "The file keeps changing, and is read only after it has been left alone for "
                            + 2 * FILE_INTERVAL.toSeconds() + " seconds");
        }

        private void save(NetworkSet next) {
            try {
                saved.write(name.savedAs(), ListFile.contents("The last addresses of a host name.", next));
            } catch (IOException e) {
                warn("cannot be saved for the next start: " + IoErrorText.text(e));
            }
        }

        /** Falls back to the contents that the previous process saved, if there are any. */
        private void restoreIfPending() {
            if (isPending() && networks == null) {
                try {
                    Path copy = saved.path().resolve(name.savedAs());
                    if (name.kind() == Kind.FILE) {
                        restoreFile(ListFile.check(copy, AllowedDirs.ANY));
                    } else {
                        publishIfAbsent(this, ListFile.read(copy, heapBytes));
                    }
                } catch (IOException e) {
                    log.debug("the address list {} has no usable copy: {}", this, IoErrorText.text(e));
                }
            }
        }

        private void restoreIfSlow() {
            if (awaited && !lacksFile) {
                loaders.execute(this::restoreIfPending);
            }
        }

        private void restoreFile(ListFile.Checked copy) throws IOException {
            long bytes = copy.measure();
            reserve(this, bytes);
            try {
                publishIfAbsent(this, copy.read(bytes));
                endWait(this);
            } finally {
                release(this, bytes);
            }
        }

        private void warn(String message) {
            log.warn("address list {}: {}", this, message);
        }

        private void fail(String reason) {
            restoreIfPending();
            Problem next = networks == null
                    ? AccessProblem.LIST_UNAVAILABLE.about(toString(), arg("reason", reason))
                    : AccessProblem.LIST_OUTDATED.about(toString(), arg("reason", reason));
            if (!next.equals(problem)) {
                warn(next.message());
            }
            problem = next;
        }

        @Override
        public String toString() {
            return UntrustedText.printable(name.entry());
        }
    }
}
