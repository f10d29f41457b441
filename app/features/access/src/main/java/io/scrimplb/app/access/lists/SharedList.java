package io.scrimplb.app.access.lists;

import io.scrimplb.app.access.lists.ListExchange.Offer;
import io.scrimplb.app.access.lists.ListExchange.PeerOffer;
import io.scrimplb.app.access.lists.ListExchange.SetSummary;
import io.scrimplb.app.access.lists.ListExchange.State;
import io.scrimplb.app.access.lists.ListExchange.VersionSummary;
import io.scrimplb.app.access.lists.ListVersion.Networks;
import io.scrimplb.io.IoErrorText;
import io.scrimplb.io.UntrustedText;
import io.scrimplb.proxy.transport.address.NetworkSet;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides which version of one list's file holds on this load balancer, saves it and offers it to the others.
 *
 * <ol>
 *   <li>The own file wins.
 *   <li>Without one, the file of a present load balancer holds; of several, the one that was changed last. A whole
 *       copy does not go back to an older file merely because its source is away.
 *   <li>If none has a readable file, the version with the latest stamp holds. A file that is deleted or becomes
 *       unreadable gets a new version too, so its copies cannot keep an allow list open.
 * </ol>
 *
 * <p>One thread at a time updates it. Any thread may read what it offers.
 */
final class SharedList implements ListExchange.Offered {
    private static final String MISSING = "It cannot be read: no such file or directory";
    private static final String MISSING_EVERYWHERE = MISSING + ", and no other load balancer has sent a valid list";
    private static final int MAX_NAME_CHARS = 100;
    private static final Logger log = LoggerFactory.getLogger(SharedList.class);

    private static final Comparator<PeerOffer> PREFERENCE =
            Comparator.comparing(SharedList::isReadable).thenComparingLong(SharedList::stampOf);

    /** Sets memory aside until the result of the present update is in use. */
    @FunctionalInterface
    interface Heap {
        void reserve(long bytes) throws IOException;
    }

    /** Whether a first version may still arrive. */
    enum Prospect {
        NONE,
        /** A load balancer may not have received the filter yet. */
        POSSIBLE,
        /** A load balancer is reading the file, or has begun to send it. */
        LIKELY
    }

    /** @param fault why the version is missing or incomplete, as a sentence without its full stop */
    record Copy(Optional<ListVersion> version, Optional<String> fault, Prospect prospect) {}

    private final String entry;
    private final ListExchange exchange;
    private final SavedList saved;
    private volatile @Nullable ListVersion version;
    private volatile boolean isLoading = true;
    private boolean isUnsaved;
    private boolean hasTriedSaved;
    private boolean downloadFailedBefore;

    SharedList(String entry, ListExchange exchange, SavedList saved) {
        this.entry = entry;
        this.exchange = exchange;
        this.saved = saved;
    }

    @Override
    public Offer offer() {
        // Read first, because it is written last.
        boolean loading = isLoading;
        ListVersion current = version;
        if (current == null) {
            return new Offer(loading ? State.LOADING : State.UNAVAILABLE, Optional.empty());
        }
        State state = current.isOwn() && current.listed().isPresent() ? State.READABLE : State.UNAVAILABLE;
        return new Offer(state, Optional.of(VersionSummary.of(current)));
    }

    @Override
    public Optional<Networks> find(String digest) {
        return Optional.ofNullable(version).flatMap(current -> current.find(digest));
    }

    /**
     * Records what a poll of the own file has left in force.
     *
     * @param good null if the file has never been valid. It may be no list at all, so nothing of it is offered
     */
    void ownFilePolled(@Nullable NetworkSet good, @Nullable NetworkSet listed, Instant modified) {
        if (good != null) {
            ListVersion before = version;
            Networks goodNow = withDigest(good);
            Optional<Networks> listedNow =
                    Optional.ofNullable(listed).map(set -> set == good ? goodNow : withDigest(set));
            long previous = before == null ? saved.stampMillis() : before.stampMillis();
            var next = new ListVersion(previous, Optional.empty(), goodNow, listedNow);
            // A file from the future must not outrank every later change on another machine.
            long changed = Math.min(modified.toEpochMilli(), System.currentTimeMillis());
            boolean wasSavedAgain = changed > previous && changed == modified.toEpochMilli();
            use(
                    next.equals(before) && !wasSavedAgain
                            ? next
                            : new ListVersion(Math.max(previous + 1, changed), Optional.empty(), goodNow, listedNow));
        }
        isLoading = false;
    }

    private Networks withDigest(NetworkSet set) {
        return Stream.ofNullable(version)
                .flatMap(ListVersion::sets)
                .filter(known -> known.set() == set)
                .findFirst()
                .orElseGet(() -> Networks.of(set));
    }

    /** Returns what holds in place of the missing own file. Blocks while it asks the others. Follow it with {@link #use}. */
    Copy findCopy(Heap heap) throws InterruptedIOException {
        if (version == null && !hasTriedSaved) {
            restore(heap);
        }
        isLoading = false;
        Optional<ListVersion> held = Optional.ofNullable(version).map(ListVersion::withoutFile);
        long heldStamp = held.map(ListVersion::stampMillis).orElse(-1L);
        List<PeerOffer> offers = exchange.askForOffers(entry);
        boolean isSuperseded = held.map(copy -> isSuperseded(copy, offers)).orElse(true);
        Optional<PeerOffer> source = offers.stream()
                .filter(peer -> peer.offer().version().isPresent())
                .filter(peer -> (isReadable(peer) && isSuperseded) || stampOf(peer) > heldStamp)
                .max(PREFERENCE);
        if (source.isPresent()) {
            return copyFrom(source.get(), held, heap);
        }
        downloadFailedBefore = false;
        return copyOf(held, offers.isEmpty() ? MISSING : MISSING_EVERYWHERE, prospectOf(offers));
    }

    /** Returns whether the others are already offered what a poll of the own file has left in force. */
    boolean isOffering(@Nullable NetworkSet good, @Nullable NetworkSet listed) {
        ListVersion own = version;
        return own != null && own.isOwn() && own.isWhole() && own.good().set() == good && listed == good;
    }

    /** Returns a load balancer whose file differs from the own one, and was changed later. Blocks while it asks. */
    Optional<String> findNewerFile() throws InterruptedIOException {
        ListVersion own = version;
        if (own == null) {
            return Optional.empty();
        }
        return exchange.askForOffers(entry).stream()
                .filter(peer -> isReadable(peer) && stampOf(peer) > own.stampMillis())
                .filter(peer -> !peer.offer()
                        .version()
                        .orElseThrow()
                        .good()
                        .digest()
                        .equals(own.good().digest()))
                .map(peer -> UntrustedText.printable(peer.name()))
                .findFirst();
    }

    /** The absence of its owner says nothing about a copy. An owner that is present offers what holds now. */
    private static boolean isSuperseded(ListVersion copy, List<PeerOffer> offers) {
        return !copy.isWhole()
                || offers.stream()
                        .filter(peer -> peer.offer().version().isPresent())
                        .anyMatch(peer -> copy.owner()
                                .equals(Optional.of(UntrustedText.identifier(peer.name(), MAX_NAME_CHARS))));
    }

    private void restore(Heap heap) {
        hasTriedSaved = true;
        try {
            version = saved.read(heap);
        } catch (IOException e) {
            log.debug("the address list {} has no usable copy: {}", this, IoErrorText.text(e));
        }
    }

    private Copy copyFrom(PeerOffer source, Optional<ListVersion> held, Heap heap) throws InterruptedIOException {
        String name = UntrustedText.printable(source.name());
        try {
            ListVersion copy = download(source, heap);
            downloadFailedBefore = false;
            String fault = isReadable(source)
                    ? "The file on " + name + " has a fault; 'scrimp status' there names the line"
                    : MISSING_EVERYWHERE;
            return copyOf(Optional.of(copy), fault, Prospect.NONE);
        } catch (InterruptedIOException closing) {
            throw closing;
        } catch (ListFile.UnusableException tooLarge) {
            return new Copy(held.map(ListVersion::closed), Optional.ofNullable(tooLarge.getMessage()), Prospect.NONE);
        } catch (IOException e) {
            // What we hold is outdated. But one failure is no reason to lock everybody out: the file may have changed
            // again.
            Optional<ListVersion> kept = downloadFailedBefore ? held.map(ListVersion::closed) : held;
            downloadFailedBefore = true;
            String fault = "It cannot be copied from " + name + ": " + IoErrorText.text(e);
            return new Copy(kept, Optional.of(fault), Prospect.LIKELY);
        }
    }

    /** Downloads only the sets that differ from those that are here. */
    private ListVersion download(PeerOffer source, Heap heap) throws IOException {
        VersionSummary offered = source.offer().version().orElseThrow();
        heap.reserve(Stream.concat(Stream.of(offered.good()), offered.listed().stream())
                .distinct()
                .filter(summary -> find(summary.digest()).isEmpty())
                .mapToLong(SetSummary::heapBytes)
                .sum());
        Networks good = fetch(source, offered.good());
        Optional<Networks> listed = Optional.empty();
        if (offered.listed().isPresent()) {
            SetSummary summary = offered.listed().get();
            listed = Optional.of(summary.equals(offered.good()) ? good : fetch(source, summary));
        }
        String owner = UntrustedText.identifier(offered.owner().orElse(source.name()), MAX_NAME_CHARS);
        return new ListVersion(offered.stampMillis(), Optional.of(owner), good, listed);
    }

    private Networks fetch(PeerOffer source, SetSummary wanted) throws IOException {
        Optional<Networks> known = find(wanted.digest());
        return known.isPresent() ? known.get() : exchange.download(source.id(), entry, wanted);
    }

    private static Copy copyOf(Optional<ListVersion> version, String faultUnlessWhole, Prospect prospect) {
        boolean whole = version.filter(ListVersion::isWhole).isPresent();
        return new Copy(version, whole ? Optional.empty() : Optional.of(faultUnlessWhole), prospect);
    }

    private static Prospect prospectOf(List<PeerOffer> offers) {
        List<State> states = offers.stream().map(peer -> peer.offer().state()).toList();
        if (states.contains(State.LOADING)) {
            return Prospect.LIKELY;
        }
        return states.contains(State.UNKNOWN) ? Prospect.POSSIBLE : Prospect.NONE;
    }

    private static boolean isReadable(PeerOffer peer) {
        return peer.offer().state() == State.READABLE;
    }

    private static long stampOf(PeerOffer peer) {
        return peer.offer().version().orElseThrow().stampMillis();
    }

    /** Offers and saves a version that is now in force. A save that has failed is repeated at the next call. */
    void use(ListVersion next) {
        boolean isNew = !next.equals(version);
        if (isNew) {
            version = next;
            exchange.announceChange(entry);
        }
        if (isNew || isUnsaved) {
            save(next, isNew);
        }
        if (isNew && !next.isOwn() && next.isWhole()) {
            log.info(
                    "copied the address list {} (networks: {}) from another load balancer",
                    this,
                    next.good().set().size());
        }
    }

    private void save(ListVersion next, boolean isFirstAttempt) {
        try {
            saved.write(next);
            isUnsaved = false;
        } catch (IOException e) {
            // An own file is still there at the next start, but a copy is not.
            isUnsaved = !next.isOwn();
            if (isFirstAttempt) {
                log.warn("address list {}: cannot be saved for the next start: {}", this, IoErrorText.text(e));
            }
        }
    }

    /** Releases the networks. */
    void forget() {
        version = null;
    }

    @Override
    public String toString() {
        return UntrustedText.printable(entry);
    }
}
