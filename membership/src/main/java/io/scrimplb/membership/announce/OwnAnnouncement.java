package io.scrimplb.membership.announce;

import io.scrimplb.membership.Announcement;
import io.scrimplb.membership.Application;
import io.scrimplb.membership.ApplicationOptions;
import io.scrimplb.membership.wire.ApplicationRules;
import io.scrimplb.membership.wire.SettingsSize;
import io.scrimplb.membership.wire.WireCodec;
import io.scrimplb.membership.wire.WireMessage;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;

/**
 * Holds this member's announcement, which is the list of its applications. Load balancers fetch the announcement from
 * here. Thread-safe.
 */
public final class OwnAnnouncement {
    /**
     * The result of updating the announcement.
     *
     * @param changed whether the load balancers need to be notified
     * @param problems one line for each omitted item, with the reason
     */
    public record Change(boolean changed, List<String> problems) {
        public Change {
            problems = List.copyOf(problems);
        }
    }

    private final WireCodec codec;
    private final boolean token;
    private volatile Announcement current = Announcement.NONE;
    /**
     * The highest revision that a caller has passed to {@code announce}. Calls with a lower revision are outdated and
     * are ignored. Guarded by this.
     */
    private long lastRequested = Long.MIN_VALUE;

    private List<String> lastProblems = List.of();

    /**
     * Creates an empty announcement.
     *
     * @param token whether this member has a join token, which lowers the size limit
     */
    public OwnAnnouncement(WireCodec codec, boolean token) {
        this.codec = codec;
        this.token = token;
    }

    /**
     * Replaces the announcement, omitting anything that the load balancers would reject. Does nothing if an earlier
     * call passed a higher revision.
     */
    public synchronized Change announce(Announcement requested) {
        if (requested.revision() < lastRequested) {
            return new Change(false, lastProblems);
        }
        lastRequested = requested.revision();
        List<String> problems = new ArrayList<>();
        List<Application> good = new ArrayList<>();
        Set<String> names = new HashSet<>();
        for (Application application : requested.applications()) {
            Optional<String> broken = ApplicationRules.broken(application);
            if (broken.isPresent()) {
                problems.add("application " + application.name() + " is not announced: " + broken.get());
            } else if (names.add(application.identity())) {
                good.add(application);
            } else {
                problems.add("application " + application.name()
                        + " is announced only once, although it is defined twice with the same name and address;"
                        + " remove one definition");
            }
        }
        makeRoom(good, problems);
        int fitting = fitting(good);
        if (fitting < good.size()) {
            problems.add("only the first " + fitting + " of " + good.size()
                    + " applications are announced: the others do not fit into one announcement"
                    + (token ? " of a member with a join token" : ""));
            good = good.subList(0, fitting);
        }
        lastProblems = List.copyOf(problems);
        Announcement next = new Announcement(
                Math.max(requested.revision(), current.revision() + 1),
                requested.advertiseAddress(),
                good,
                requested.leaving(),
                requested.tunnel(),
                requested.complete() && good.size() == requested.applications().size(),
                requested.programVersion(),
                requested.drained());
        boolean same = current.applications().equals(next.applications())
                && current.drained().equals(next.drained())
                && current.leaving() == next.leaving()
                && current.tunnel() == next.tunnel()
                && Objects.equals(current.advertiseAddress(), next.advertiseAddress());
        if (same && requested.revision() <= current.revision()) {
            return new Change(false, problems);
        }
        current = next;
        return new Change(true, problems);
    }

    private int fitting(List<Application> applications) {
        return codec.fitting(new Announcement(0, null, applications), token);
    }

    /**
     * Strips optional data from the applications to make them fit in one announcement. The display-only {@code
     * definedIn} field is dropped first, and then the custom error pages, starting with the largest.
     */
    private void makeRoom(List<Application> applications, List<String> problems) {
        if (fitting(applications) == applications.size()) {
            return;
        }
        applications.replaceAll(
                application -> application.withOptions(application.options().withDefinedIn("")));
        int[] chars = applications.stream()
                .map(application -> application.options().settings())
                .mapToInt(settings -> settings == null ? 0 : SettingsSize.pageChars(settings))
                .toArray();
        List<Integer> order = IntStream.range(0, chars.length)
                .filter(i -> chars[i] > 0)
                .boxed()
                .sorted(Comparator.comparingInt(i -> -chars[i]))
                .toList();
        for (int from = 0; from < order.size() && fitting(applications) < applications.size(); from = 2 * from + 1) {
            for (int i : order.subList(from, Math.min(order.size(), 2 * from + 1))) {
                applications.set(i, withoutPages(applications.get(i)));
                problems.add("application " + applications.get(i).name()
                        + " is announced without its error-pages, because they would make the announcement too large"
                        + (token ? " of a member with a join token (60 kB)" : "") + "; shorten them");
            }
        }
    }

    private static Application withoutPages(Application application) {
        ApplicationOptions options = application.options();
        return application.withOptions(
                options.withSettings(SettingsSize.withoutPages(Objects.requireNonNull(options.settings()))));
    }

    public Announcement current() {
        return current;
    }

    /**
     * Answers a load balancer that asks for the announcement. If its copy is up to date, the answer just says so.
     *
     * @param known the revision that the load balancer has
     */
    public WireMessage answer(long known) {
        Announcement now = current;
        return known == now.revision() ? new WireMessage.Unchanged(known) : new WireMessage.Announce(now);
    }
}
