package io.scrimplb.app.registry;

import io.scrimplb.membership.Claims;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Limits how many applications and host names members may announce, so that they cannot fill the heap. What exceeds a
 * limit is refused; what was accepted before stays. Members with join tokens have limits of their own, so that they
 * take nothing from the others.
 *
 * <p>An application on one member costs about 3 KB of heap, mostly counters, and a name about 400 bytes, from the
 * announcement to the compiled routes. The limits for {@link #HEAP} bytes of heap add up to a quarter of it for members
 * with the cluster secret, and to 5 % for those with tokens. They scale with the heap. Not thread-safe.
 */
final class ApplicationQuota {
    /** Applications of one member with a join token. */
    static final int APPLICATIONS_PER_LIMITED_MEMBER = 100;
    /** Host names of one member with a join token, over all its applications. */
    static final int NAMES_PER_LIMITED_MEMBER = 500;

    /**
     * Different applications of all members with join tokens, however large the heap is. As many again may be remembered. Half of
     * {@link ApplicationTable} is left to the others.
     */
    static final int MAX_LIMITED_APPLICATIONS = ApplicationTable.MAX_APPLICATIONS / 4;

    /** The same, counted for each member and version. The children in a tree offer the same applications many times. */
    static final int MAX_LIMITED_OFFERS = 10_000;

    /** The heap for which the sizes below are meant: a quarter of a machine with 512 MB. */
    static final long HEAP = 128L << 20;

    private static final Size LIMITED = new Size(1_000, 8_000);
    private static final Size TRUSTED = new Size(8_000, 25_000);

    private final Size limited;
    private final Size trusted;
    private final Map<String, Use> used = new HashMap<>();
    /** Sources that were refused something because the common room was full, in order. */
    private final Set<String> waiting = new LinkedHashSet<>();

    private boolean freed;

    /**
     * @param rights what the member's join token allows
     * @param applications their names
     */
    private record Use(Claims rights, Size size, Set<String> applications) {}

    /**
     * @param applications counted once per member that offers them, and at a child once per version
     * @param names hosts, counted once per application
     */
    record Size(int applications, int names) {
        static final Size NOTHING = new Size(0, 0);

        Size plus(Size other) {
            return new Size(applications + other.applications, names + other.names);
        }

        Size minus(Size other) {
            return new Size(Math.max(0, applications - other.applications), Math.max(0, names - other.names));
        }

        boolean isLessThan(Size other) {
            return applications < other.applications || names < other.names;
        }

        Size min(Size other) {
            return new Size(Math.min(applications, other.applications), Math.min(names, other.names));
        }

        Size half() {
            return new Size(applications / 2, names / 2);
        }

        Size quarter() {
            return new Size(applications / 4, names / 4);
        }

        private Size scaled(double factor) {
            return new Size((int) Math.min(1e6, applications * factor), (int) Math.min(1e7, names * factor));
        }
    }

    /**
     * The offers of a member that fit.
     *
     * @param refusal why some are missing; empty if none is
     */
    record Fitting(Map<String, Offer> offers, Optional<String> refusal) {}

    /** @param heapBytes maximum size of the heap */
    ApplicationQuota(long heapBytes) {
        double factor = (double) heapBytes / HEAP;
        Size scaled = LIMITED.scaled(factor);
        limited = new Size(Math.min(MAX_LIMITED_OFFERS, scaled.applications), scaled.names);
        trusted = TRUSTED.scaled(factor);
    }

    /** Limit for all members with join tokens together, if each application has another name. */
    Size limited() {
        return new Size(Math.min(MAX_LIMITED_APPLICATIONS, limited.applications), limited.names);
    }

    /**
     * Replaces the offers of a member by those that fit.
     *
     * @param rights what the member's join token allows
     * @param before returns the member's present offer of an application, or null
     */
    Fitting fit(String source, Claims rights, Map<String, Offer> offers, Function<String, @Nullable Offer> before) {
        boolean limited = !rights.unlimited();
        Use old = release(source);
        Size room = room(rights);
        int names = limited ? Math.min(NAMES_PER_LIMITED_MEMBER, room.names) : room.names;
        Predicate<String> roomInTable = limited ? roomInTable(rights) : name -> true;
        Map<String, Offer> fitting = new LinkedHashMap<>();
        List<String> refused = new ArrayList<>();
        List<String> order = new ArrayList<>(offers.keySet());
        order.sort(Comparator.comparing(name -> before.apply(name) == null));
        int known =
                (int) order.stream().filter(name -> before.apply(name) != null).count();
        Size taken = Size.NOTHING;
        boolean lacking = false;
        for (String name : order) {
            boolean ownLimit = limited && fitting.size() == APPLICATIONS_PER_LIMITED_MEMBER;
            if (ownLimit || taken.applications == room.applications || !roomInTable.test(name)) {
                lacking |= !ownLimit;
                refused.add(name);
                continue;
            }
            Offer offer = Objects.requireNonNull(offers.get(name));
            // A further version must not push out an application that was accepted before.
            int versions = room.applications - taken.applications - Math.max(0, known - fitting.size() - 1);
            Offer fewer = cutVersions(offer, Math.max(1, versions), before.apply(name));
            Offer cut = cut(fewer, names - taken.names, before.apply(name));
            lacking |= fewer != offer || (cut != fewer && names == room.names);
            taken = taken.plus(new Size(
                    Math.max(1, cut.versions().size()), cut.routes().hosts().size()));
            fitting.put(name, cut);
        }
        used.put(source, new Use(rights, taken, Set.copyOf(fitting.keySet())));
        freed |= old != null && (taken.isLessThan(old.size) || !fitting.keySet().containsAll(old.applications));
        if (lacking) {
            waiting.add(source);
        }
        return new Fitting(fitting, refusal(refused, limited && fitting.size() == APPLICATIONS_PER_LIMITED_MEMBER));
    }

    /** Tells whether an application stays within {@link #MAX_LIMITED_APPLICATIONS}, or half of it for these rights, and counts it. */
    private Predicate<String> roomInTable(Claims rights) {
        Set<String> all = applications(other -> !other.unlimited());
        Set<String> own = applications(rights::equals);
        return name -> {
            boolean fits = own.contains(name)
                    || (own.size() < MAX_LIMITED_APPLICATIONS / 2
                            && (all.size() < MAX_LIMITED_APPLICATIONS || all.contains(name)));
            if (fits) {
                own.add(name);
                all.add(name);
            }
            return fits;
        };
    }

    private Set<String> applications(Predicate<Claims> whose) {
        Set<String> names = new HashSet<>();
        used.values().stream().filter(use -> whose.test(use.rights())).forEach(use -> names.addAll(use.applications()));
        return names;
    }

    /** Room for a member. Members whose tokens allow the same leave half of the room to other tokens. */
    private Size room(Claims rights) {
        if (rights.unlimited()) {
            return trusted.minus(sum(Claims::unlimited));
        }
        return limited.minus(sum(other -> !other.unlimited()))
                .min(limited.half().minus(sum(rights::equals)));
    }

    private Size sum(Predicate<Claims> whose) {
        return used.values().stream()
                .filter(use -> whose.test(use.rights()))
                .map(Use::size)
                .reduce(Size.NOTHING, Size::plus);
    }

    private static Offer cutVersions(Offer offer, int room, @Nullable Offer before) {
        if (offer.versions().size() <= room) {
            return offer;
        }
        return offer.withVersions(
                offer.versions().stream()
                        .sorted(Comparator.comparing(
                                one -> before == null || !before.endpoints().contains(one.endpoint())))
                        .limit(room)
                        .toList(),
                offer.source() + " offers more versions than there is room for; only " + room + " are used");
    }

    private static Offer cut(Offer offer, int room, @Nullable Offer before) {
        Set<String> hosts = offer.routes().hosts();
        if (hosts.size() <= room) {
            return offer;
        }
        Set<String> kept = new LinkedHashSet<>();
        if (before != null) {
            before.routes().hosts().stream().filter(hosts::contains).limit(room).forEach(kept::add);
        }
        hosts.stream().takeWhile(host -> kept.size() < room).forEach(kept::add);
        String first =
                hosts.stream().filter(host -> !kept.contains(host)).findFirst().orElse("");
        return offer.withHosts(
                kept,
                offer.source() + " claims more names than there is room for; " + OfferValidator.printable(first)
                        + " and " + (hosts.size() - kept.size() - 1) + " more are left out");
    }

    private static Optional<String> refusal(List<String> refused, boolean own) {
        if (refused.isEmpty()) {
            return Optional.empty();
        }
        return Optional.of("offers " + refused.size() + " applications more than "
                + (own
                        ? "the " + APPLICATIONS_PER_LIMITED_MEMBER + " that a member with a join token may have"
                        : "there is room for")
                + "; left out: " + OfferValidator.listed(refused));
    }

    /** Frees the room of a member. */
    void remove(String source) {
        Use released = release(source);
        freed |= released != null && Size.NOTHING.isLessThan(released.size);
    }

    private @Nullable Use release(String source) {
        waiting.remove(source);
        return used.remove(source);
    }

    /** Sources to check again because room was freed. */
    List<String> waitingForRoom() {
        List<String> next = freed ? List.copyOf(waiting) : List.of();
        freed = false;
        return next;
    }
}
