package io.scrimplb.membership.jgroups;

import io.scrimplb.membership.transport.MemberAddress;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jgroups.Address;
import org.jgroups.BytesMessage;
import org.jgroups.Event;
import org.jgroups.Message;
import org.jgroups.View;
import org.jgroups.conf.ClassConfigurator;
import org.jgroups.protocols.MERGE3;
import org.jgroups.stack.IpAddress;
import org.jgroups.stack.Protocol;
import org.jgroups.util.ByteArrayDataInputStream;
import org.jgroups.util.ByteArrayDataOutputStream;
import org.jspecify.annotations.Nullable;

/**
 * Finds members that have another view, and asks JGroups to merge them. Thread-safe.
 *
 * <ol>
 *   <li>Every member reports its view to the load balancers that it knows: often to those outside its view, and rarely
 *       to those inside.
 *   <li>A member that receives a different view answers with its own.
 *   <li>A coordinator merges with other coordinators, and takes back single members that have lost their coordinator.
 * </ol>
 *
 * <p>The followers of another coordinator are never taken singly. Two coordinators that cannot reach each other would
 * otherwise take them from each other forever.
 */
final class PartitionMerger extends Protocol {
    /** Interval between reports to addresses outside the view. */
    private static final long SEARCH_NANOS = TimeUnit.SECONDS.toNanos(2);

    /** Interval between reports to the load balancers in the view. */
    private static final long CONFIRM_NANOS = TimeUnit.SECONDS.toNanos(15);

    /** How long a new view may take to reach its members. Until then, their reports of an older view mean nothing. */
    private static final long SETTLE_NANOS = TimeUnit.SECONDS.toNanos(2);

    /** The pause between a new view and the next merge, which would drop the members that are still installing the view. */
    private static final long PAUSE_NANOS_PER_MEMBER = TimeUnit.MILLISECONDS.toNanos(40);

    private final Supplier<? extends Collection<IpAddress>> addresses;
    private final Predicate<InetSocketAddress> leadsIntoView;
    private final LongSupplier clock;

    // Guarded by this.
    private final Map<Address, View> differing = new HashMap<>();
    private final Set<Address> recipients = new HashSet<>();
    private @Nullable View view;
    private long installedNanos;
    private long searchAtNanos;
    private long confirmAtNanos;

    /**
     * Creates the protocol. No argument may block.
     *
     * @param addresses supplies the addresses of seeds and load balancers, possibly including this member
     * @param leadsIntoView tests whether an address reaches a member of the current view, even though that member
     *     advertises a different address
     * @param clock a time source like {@link System#nanoTime}
     */
    PartitionMerger(
            Supplier<? extends Collection<IpAddress>> addresses,
            Predicate<InetSocketAddress> leadsIntoView,
            LongSupplier clock) {
        this.addresses = addresses;
        this.leadsIntoView = leadsIntoView;
        this.clock = clock;
        setId(ClassConfigurator.getProtocolId(MERGE3.class));
    }

    @Override
    public Object down(Event event) {
        if (event.getType() == Event.VIEW_CHANGE) {
            viewChanged(event.arg());
        }
        return super.down(event);
    }

    private synchronized void viewChanged(View next) {
        if (view != null && next.getCoord().equals(getAddress())) {
            // JGroups does not tell a member that it was removed.
            recipients.addAll(View.leftMembers(view, next));
        }
        view = next;
        differing.clear();
        installedNanos = clock.getAsLong();
        searchAtNanos = installedNanos;
        confirmAtNanos = installedNanos + SETTLE_NANOS;
    }

    @Override
    public synchronized void stop() {
        view = null;
    }

    /** Plans a report to a load balancer that has connected, because it may have removed this member meanwhile. */
    synchronized void connected(Address member) {
        if (view != null && MemberAddress.isLoadBalancer(member)) {
            recipients.add(member);
        }
    }

    /**
     * Sends the reports that are due, and starts a merge if one is needed. Call this twice a second. Does not block.
     *
     * @param urgent whether to contact the addresses outside the view even if they were contacted a moment ago
     * @return whether any address is outside the view
     */
    synchronized boolean check(boolean urgent) {
        View mine = view;
        if (mine == null) {
            return false;
        }
        long now = clock.getAsLong();
        List<IpAddress> outsiders = outsiders(mine);
        if (urgent || !MemberAddress.isLoadBalancer(mine.getCoord()) || now - searchAtNanos >= 0) {
            searchAtNanos = now + SEARCH_NANOS;
            recipients.addAll(outsiders);
        }
        if (now - confirmAtNanos >= 0) {
            confirmAtNanos = now + CONFIRM_NANOS;
            loadBalancers(mine).forEach(recipients::add);
        }
        recipients.remove(getAddress());
        List<Address> due = List.copyOf(recipients);
        recipients.clear();
        due.forEach(recipient -> report(mine, recipient));
        if (now - installedNanos < SETTLE_NANOS) {
            differing.keySet().removeIf(mine::containsMember);
        }
        if (!differing.isEmpty() && now - installedNanos > PAUSE_NANOS_PER_MEMBER * mine.size() && leadsMerges(mine)) {
            merge(mine);
        }
        differing.clear();
        return !outsiders.isEmpty();
    }

    private static Stream<Address> loadBalancers(View view) {
        return Stream.of(view.getMembersRaw()).takeWhile(MemberAddress::isLoadBalancer);
    }

    private List<IpAddress> outsiders(View mine) {
        List<IpAddress> outside = new ArrayList<>(addresses.get());
        loadBalancers(mine)
                .flatMap(address -> MemberAddress.decode(address).stream())
                .forEach(member -> outside.remove(new IpAddress(member.address())));
        outside.removeIf(at -> leadsIntoView.test(new InetSocketAddress(at.getIpAddress(), at.getPort())));
        return outside;
    }

    /**
     * Sends a hash of the members, followed by the view. The hash is needed because a join and a merge at the same time
     * can produce two views with one id. Only load balancers send each other the list of members.
     */
    private void report(View mine, Address recipient) {
        boolean withMembers = MemberAddress.isLoadBalancer(getAddress())
                && (recipient instanceof IpAddress || MemberAddress.isLoadBalancer(recipient));
        View sent = new View(mine.getViewId(), withMembers ? mine.getMembers() : List.of());
        ByteArrayDataOutputStream out = new ByteArrayDataOutputStream(Integer.BYTES + sent.serializedSize());
        try {
            out.writeInt(mine.getMembers().hashCode());
            sent.writeTo(out);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        down(new BytesMessage(recipient, out.getBuffer())
                .setFlag(Message.Flag.OOB)
                .putHeader(getId(), MERGE3.MergeHeader.createViewResponse()));
    }

    @Override
    public @Nullable Object up(Message message) {
        if (message.getHeader(getId()) == null) {
            return super.up(message);
        }
        try {
            var in = new ByteArrayDataInputStream(message.getArray(), message.getOffset(), message.getLength());
            int membersHash = in.readInt();
            View theirs = new View();
            theirs.readFrom(in);
            received(message.getSrc(), theirs, membersHash);
        } catch (IOException | ClassNotFoundException e) {
            getLog().warn("%s sent a malformed view: %s", message.getSrc(), e);
        }
        return null;
    }

    private synchronized void received(Address sender, View theirs, int membersHash) {
        View mine = view;
        if (mine == null || (mine.equals(theirs) && mine.getMembers().hashCode() == membersHash)) {
            return;
        }
        differing.put(sender, theirs);
        recipients.add(sender);
        if (MemberAddress.isLoadBalancer(sender)) {
            // The sender's coordinator may not be a seed.
            recipients.add(theirs.getCreator());
        }
    }

    /**
     * Returns whether this member is a coordinating load balancer. After an interrupted merge, load balancers can each
     * take another for the coordinator. The one with the older view then leads.
     */
    private boolean leadsMerges(View mine) {
        Address coordinator = mine.getCoord();
        View theirs = differing.get(coordinator);
        boolean resigned = theirs != null && !coordinator.equals(theirs.getCreator()) && mine.compareTo(theirs) < 0;
        return MemberAddress.isLoadBalancer(getAddress()) && (coordinator.equals(getAddress()) || resigned);
    }

    private void merge(View mine) {
        Map<Address, View> partitions = new HashMap<>();
        differing.forEach((sender, theirs) -> {
            boolean coordinates = sender.equals(theirs.getCreator());
            if (coordinates && MemberAddress.isLoadBalancer(sender)) {
                partitions.put(sender, theirs);
            } else if (coordinates || mine.containsMember(theirs.getCreator())) {
                // Given no members, JGroups asks the sender only about itself, and does not let it lead the merge.
                partitions.put(sender, new View(sender, mine.getViewId().getId(), List.of()));
            }
        });
        if (!partitions.isEmpty()) {
            Address self = getAddress();
            List<Address> selfFirst = Stream.concat(Stream.of(self), mine.getMembers().stream())
                    .distinct()
                    .toList();
            partitions.put(self, new View(self, mine.getViewId().getId(), selfFirst));
            getTransport().getTimer().execute(() -> up(new Event(Event.MERGE, partitions)));
        }
    }
}
