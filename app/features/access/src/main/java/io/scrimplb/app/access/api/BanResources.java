package io.scrimplb.app.access.api;

import com.fasterxml.jackson.annotation.JsonProperty;
import io.scrimplb.app.access.abuse.Ban;
import io.scrimplb.app.access.abuse.Bans;
import io.scrimplb.app.access.abuse.Network;
import io.scrimplb.app.model.problem.Problem;
import io.scrimplb.app.platform.admin.Access;
import io.scrimplb.app.platform.admin.AdminRequest;
import io.scrimplb.app.platform.admin.Change;
import io.scrimplb.app.platform.admin.Reply;
import io.scrimplb.app.platform.admin.RequestRefusedException;
import io.scrimplb.app.platform.admin.Resource;
import io.scrimplb.app.platform.api.ReplicatedReply;
import io.scrimplb.app.platform.config.TokenFlags;
import io.scrimplb.io.TimeLimit;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeoutException;

/** Lists bans, and lets operators ban and unban. Thread-safe. */
public final class BanResources {
    /** Maximum number of addresses per request. Any list that can be banned fits, so it is banned whole or not at all. */
    public static final int MAX_ADDRESSES = Bans.MAX_BANS;

    /** The longest IPv6 network takes 46 bytes with its quotes and comma. */
    private static final int MAX_BODY_BYTES = MAX_ADDRESSES * 50;

    /** Maximum number of networks per response. */
    private static final int MAX_PAGE = 1_000;

    private static final Duration TIMEOUT = Duration.ofSeconds(15);

    private final Bans bans;
    private final Duration timeout;

    /** @param timeout how long a request waits for its change */
    public BanResources(Bans bans, Duration timeout) {
        this.bans = bans;
        this.timeout = timeout;
    }

    public BanResources(Bans bans) {
        this(bans, TIMEOUT);
    }

    /**
     * One page of the ban list.
     *
     * @param operator the total number of operator bans
     * @param automatic the total number of automatic bans
     * @param next the value of the {@code after} parameter for the next page; empty on the last page
     */
    public record Page(long operator, long automatic, List<Row> bans, Optional<String> next) {}

    /** @param until empty if the ban lasts until it is lifted */
    public record Row(String address, String source, Instant since, Optional<Instant> until) {
        static Row of(Ban ban) {
            return new Row(
                    ban.network().toString(), ban.automatic() ? "automatic" : "operator", ban.since(), ban.until());
        }
    }

    /** The fields that a ban or unban response adds to {@link ReplicatedReply}. */
    public record Warnings(List<String> warnings) {}

    /** A request to ban or unban. Only a ban can have a length. */
    public record Request(
            List<String> addresses, @JsonProperty("for") Optional<String> length) {}

    public List<Resource> resources() {
        return List.of(
                new Resource("GET", "/api/v1/bans", Access.READ, this::list),
                new Resource("POST", "/api/v1/bans", Access.OPERATE, MAX_BODY_BYTES, request -> change(request, true)),
                new Resource(
                        "POST", "/api/v1/unbans", Access.OPERATE, MAX_BODY_BYTES, request -> change(request, false)));
    }

    private Reply list(AdminRequest request) {
        String limit = request.parameter("limit").orElse(Integer.toString(MAX_PAGE));
        if (!Set.of("address", "after", "limit").containsAll(request.query().keySet())
                || !limit.matches("[0-9]{1,4}")
                || Integer.parseInt(limit) > MAX_PAGE) {
            return Reply.text(400, "the allowed parameters are 'address', 'after' and 'limit' (0 to " + MAX_PAGE + ")");
        }
        int most = Integer.parseInt(limit);
        Optional<Network> address;
        Optional<Network> after;
        try {
            address = request.parameter("address").map(Network::parse);
            after = request.parameter("after").map(Network::parse);
        } catch (IllegalArgumentException e) {
            return Reply.text(400, String.valueOf(e.getMessage()));
        }
        List<Ban> page = address.map(bans::covering).orElseGet(() -> bans.page(after, most));
        Optional<String> next = address.isEmpty() && most > 0 && page.size() >= most
                ? Optional.of(page.get(page.size() - 1).network().toString())
                : Optional.empty();
        Page answer = new Page(
                bans.count(false), bans.count(true), page.stream().map(Row::of).toList(), next);
        return Reply.jsonLine(200, answer);
    }

    private Reply change(AdminRequest request, boolean banning) throws IOException {
        try {
            Request body = request.exactJson(Request.class);
            List<Network> networks = networks(body.addresses());
            if ((!banning && body.length().isPresent()) || !request.query().isEmpty()) {
                return Reply.text(
                        400,
                        "this request takes no query parameters, and its body may contain only 'addresses'"
                                + (banning ? " and 'for'" : ""));
            }
            String who = "operator " + request.caller().name();
            Bans.Changed changed = TimeLimit.await(
                    banning
                            ? bans.ban(networks, body.length().map(BanResources::length), who)
                            : bans.unban(networks, who),
                    timeout);
            Change change = Change.of(
                            Change.Kind.BAN, Problem.listed(changed.networks(), 1), banning ? "banned" : "unbanned")
                    .withDetail(body.length().map(length -> "for " + length).orElse(""));
            return ReplicatedReply.of(changed.replication(), new Warnings(changed.warnings()))
                    .withChangeIf(!changed.networks().isEmpty(), change);
        } catch (RequestRefusedException e) {
            return e.reply();
        } catch (IllegalArgumentException e) {
            return Reply.text(400, String.valueOf(e.getMessage()));
        } catch (ExecutionException e) {
            if (e.getCause() instanceof Bans.RefusedException refused) {
                return Reply.text(409, String.valueOf(refused.getMessage()));
            }
            if (e.getCause() instanceof RejectedExecutionException) {
                return Reply.text(504, "this load balancer is shutting down; retry on another load balancer");
            }
            throw new IOException(e);
        } catch (TimeoutException e) {
            return Reply.text(504, "timed out after " + timeout.toSeconds() + " s; retry the request");
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return Reply.text(504, "this load balancer is shutting down; retry on another load balancer");
        }
    }

    private static Duration length(String text) {
        try {
            return TokenFlags.ttl(text);
        } catch (IllegalArgumentException e) {
            throw new IllegalArgumentException("for " + e.getMessage(), e);
        }
    }

    private static List<Network> networks(List<String> addresses) {
        if (addresses.isEmpty() || addresses.size() > MAX_ADDRESSES) {
            throw new IllegalArgumentException("specify 1 to " + MAX_ADDRESSES
                    + " addresses or networks, as in {\"addresses\": [\"203.0.113.7\"]}");
        }
        return addresses.stream().map(Network::parse).toList();
    }
}
