package io.scrimplb.app.acme.order;

import io.scrimplb.app.acme.config.AcmeConfig;
import io.scrimplb.membership.Claims;
import io.scrimplb.membership.trust.P256;
import io.scrimplb.seed.address.PrivateAddresses;
import java.io.IOException;
import java.net.InetAddress;
import java.net.MalformedURLException;
import java.net.URI;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import org.shredzone.acme4j.Authorization;
import org.shredzone.acme4j.Certificate;
import org.shredzone.acme4j.Login;
import org.shredzone.acme4j.Order;
import org.shredzone.acme4j.OrderBuilder;
import org.shredzone.acme4j.Status;
import org.shredzone.acme4j.exception.AcmeException;
import org.shredzone.acme4j.exception.AcmeLazyLoadingException;
import org.shredzone.acme4j.exception.AcmeProtocolException;
import org.shredzone.acme4j.exception.AcmeServerException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs one ACME order to completion (RFC 8555, 7.4), either from the start or from where another load balancer left
 * off. May block for minutes. An interrupt stops the order, which can be resumed later.
 */
final class AcmeOrder {
    private static final Logger log = LoggerFactory.getLogger(AcmeOrder.class);

    /**
     * Timeout for each of the last two steps of an order: waiting until the CA is ready for the signing request, and
     * waiting for the signed certificate.
     */
    private static final Duration SIGNING = Duration.ofMinutes(2);

    /**
     * Maximum duration of an order: 10 min to create and remove a DNS record, 2 min for validation, 2 min each for
     * preparing and signing, and 4 min for requests.
     */
    static final Duration LONGEST = DnsHook.LONGEST
            .multipliedBy(2)
            .plus(DomainValidation.LONGEST)
            .plus(SIGNING.multipliedBy(2))
            .plusMinutes(4);

    /**
     * After this many failures, which take most of an hour, a resumed order that is still not signed is given up. ZeroSSL
     * can be slow, but also leaves some orders processing for days.
     */
    private static final int MAX_RESUMPTIONS = 8;

    /** If our clock is further ahead of the CA's, the CA's clock decides whether a certificate is due. */
    private static final Duration CLOCK_TOLERANCE = Duration.ofHours(1);

    /**
     * Holds the key pairs of unfinished orders, so that an order can resume after a connection failure. The keys exist
     * only in this process's memory, so any other process must place a new order. Thread-safe.
     */
    static final class PendingKeys {
        private record Pending(String orderUrl, KeyPair pair) {}

        /** Maps each host to the key pair of its unfinished order. */
        private final Map<String, Pending> keys = new ConcurrentHashMap<>();

        void put(String host, String orderUrl, KeyPair pair) {
            keys.put(host, new Pending(orderUrl, pair));
        }

        /**
         * Returns the key pair that this process generated for the order's certificate. Returns empty if it generated
         * none, for example because another load balancer sent the signing request.
         */
        Optional<KeyPair> get(String host, String orderUrl) {
            return Optional.ofNullable(keys.get(host))
                    .filter(pending -> pending.orderUrl().equals(orderUrl))
                    .map(Pending::pair);
        }

        boolean contains(String host) {
            return keys.containsKey(host);
        }

        void remove(String host) {
            keys.remove(host);
        }

        void keepOnly(Set<String> hosts) {
            keys.keySet().retainAll(hosts);
        }
    }

    private final OrderContext context;
    private final String host;
    private final HostRecord record;
    private final PendingKeys keys;
    private final Optional<IssuedCertificate> predecessor;

    /**
     * @param record the history of earlier certificate orders for {@code host}
     * @param predecessor the certificate being renewed, or empty if there is none
     */
    AcmeOrder(
            OrderContext context,
            String host,
            HostRecord record,
            PendingKeys keys,
            Optional<IssuedCertificate> predecessor) {
        this.context = context;
        this.host = host;
        this.record = record;
        this.keys = keys;
        this.predecessor = predecessor;
    }

    /**
     * Tests whether HTTP requests for the host reach this cluster, by serving a made-up challenge and fetching it
     * through the host name. Does not contact the CA.
     *
     * <p>The domain of a limited backend is not tested, because its DNS records could lead our request to any machine,
     * such as a cloud's metadata service. Checking the addresses first would not help, as the next lookup may differ.
     */
    private PreflightCheck.Result probe() throws InterruptedException {
        if (context.rights(host).filter(Claims::unlimited).isEmpty()) {
            return new PreflightCheck.Result(
                    PreflightCheck.Outcome.UNKNOWN, "the domain of a limited backend is not tested");
        }
        String token = UUID.randomUUID().toString();
        var probe = new SharedChallenge.Http(host, token, token + "." + UUID.randomUUID());
        try {
            boolean everywhere = context.show(probe, CertificateSharing.SHOW_TIMEOUT);
            PreflightCheck.Result result = context.fetch(probe);
            // The wrong answer may have come from the load balancer that was not ready.
            return !everywhere && result.outcome() == PreflightCheck.Outcome.OTHER
                    ? new PreflightCheck.Result(PreflightCheck.Outcome.UNKNOWN, result.detail())
                    : result;
        } finally {
            context.hide(probe);
        }
    }

    private PreflightCheck.Advice check() throws InterruptedException {
        AcmeSettings settings = context.settings();
        AcmeConfig.Challenge inTurn =
                DomainValidation.type(settings.challenge(), host, record.streak(), settings.hasDnsProvider(host));
        if (!settings.check() || inTurn == AcmeConfig.Challenge.DNS_01) {
            return new PreflightCheck.Advice(inTurn, Optional.empty());
        }
        Collection<InetAddress> resolved = context.resolve(host);
        Set<InetAddress> own = context.addresses();
        if (resolved.isEmpty() || settings.challenge() == AcmeConfig.Challenge.TLS_ALPN_01) {
            return new PreflightCheck.Advice(inTurn, PreflightCheck.judgeAddresses(host, resolved, own));
        }
        boolean tried = record.dispute().filter(Dispute::hasTriedInconclusive).isPresent();
        return PreflightCheck.advise(host, inTurn, probe(), resolved, own, tried);
    }

    /** Acts on our own check, and returns the type of challenge with which the order goes on. */
    private AcmeConfig.Challenge chooseChallenge(PreflightCheck.Advice advice, Objection.Handler objections)
            throws OrderFailure, InterruptedException {
        if (advice.objection().isPresent()) {
            Objection objection = advice.objection().get();
            objections.overrule(new Objection(objection.explanation() + lanAdvice(), objection.isNegative()));
        }
        if (advice.objection().filter(Objection::isNegative).isPresent()) {
            // These orders are rare, so they take turns among themselves rather than with the checks between them.
            int turn = record.dispute().map(Dispute::confirmations).orElse(0);
            return DomainValidation.type(context.settings().challenge(), host, turn, false);
        }
        return advice.type();
    }

    /**
     * Returns a sentence to append to a failure if the host name points into a LAN, or else an empty string. That alone is
     * no objection, because the CA may get another address from DNS than we do. The console recognises the words
     * "points into a LAN", and offers to add a wildcard.
     */
    private String lanAdvice() {
        if (context.settings().privateAuthority()) {
            return "";
        }
        Collection<InetAddress> resolved = context.resolve(host);
        boolean isInLan = !resolved.isEmpty()
                && resolved.stream()
                        .allMatch(address -> PrivateAddresses.isPrivate(address) && !address.isLoopbackAddress());
        return isInLan ? ". The name points into a LAN, which the CA cannot reach; use a wildcard certificate" : "";
    }

    IssuedCertificate run(Objection.Handler objections) throws OrderFailure, InterruptedException {
        PreflightCheck.Advice advice = check();
        AcmeConfig.Challenge type = chooseChallenge(advice, objections);
        try {
            boolean isRequested = record.streak() == 0
                    && record.window()
                            .filter(RenewalSchedule.Window::isRequested)
                            .isPresent();
            if (predecessor.isPresent() && !isRequested) {
                checkIsDue(predecessor.get());
            }
            AcmeAccount account = account();
            try {
                Login login = context.authority().login(account);
                Order order = order(login);
                boolean resumed =
                        record.order().equals(Optional.of(order.getLocation().toString()));
                for (Authorization authorization : order.getAuthorizations()) {
                    try {
                        new DomainValidation(context, host, type, objections).run(authorization, resumed);
                    } catch (OrderFailure refusal) {
                        boolean needsAdvice = advice.objection().isEmpty() && type != AcmeConfig.Challenge.DNS_01;
                        throw needsAdvice ? refusal.withAdvice(lanAdvice()) : refusal;
                    }
                }
                return finish(order, resumed);
            } catch (AcmeServerException e) {
                if (OrderFailure.accountUnknown(e)) {
                    context.accountLost(account);
                }
                throw e;
            }
        } catch (AcmeServerException e) {
            // If we have a private key for this host, we got as far as requesting the certificate. The CA may have
            // issued it despite the error, so resume the same order next time.
            throw convert(now -> OrderFailure.of(e, now)).resumable(keys.contains(host));
        } catch (AcmeException | AcmeLazyLoadingException | AcmeProtocolException | IOException e) {
            log.debug("an order for {} stopped", host, e);
            throw convert(now -> OrderFailure.of(e, now)).resumable(true);
        }
    }

    /** Creates a failure at the CA's time, and converts it to our own clock. */
    private OrderFailure convert(Function<Instant, OrderFailure> failure) {
        AuthorityClock clock = context.authority().clock();
        Instant now = context.now();
        return failure.apply(clock.now(now)).withTimes(time -> clock.toOwnTime(time, now));
    }

    /** To a clock that is months fast, every certificate seems to have expired, including the one that would replace it. */
    private void checkIsDue(IssuedCertificate certificate) throws AcmeException, IOException, OrderFailure {
        Instant authorityTime = context.authority().fetchTime(context.now());
        Duration ahead = Duration.between(authorityTime, context.now());
        Instant due = RenewalSchedule.renewalTime(
                certificate.notBefore(), certificate.notAfter(), record.window(), certificate.chance());
        if (ahead.compareTo(CLOCK_TOLERANCE) > 0 && authorityTime.isBefore(due)) {
            String amount = ahead.toDays() > 1 ? ahead.toDays() + " days" : ahead.toMinutes() + " minutes";
            throw OrderFailure.local("this machine's clock is " + amount + " ahead of the CA's, and the present"
                    + " certificate is not due for renewal; correct the clock");
        }
    }

    private AcmeAccount account() throws AcmeException, IOException, OrderFailure, InterruptedException {
        try {
            return context.account();
        } catch (AcmeServerException e) {
            throw convert(now -> OrderFailure.ofAccount(e, now));
        }
    }

    /** Resumes the pending order if possible, and otherwise creates a new order. */
    private Order order(Login login) throws AcmeException, IOException, OrderFailure, InterruptedException {
        Optional<Order> underWay = resume(login);
        if (underWay.isPresent()) {
            log.info("resuming the order for {}", host);
            return underWay.get();
        }
        Optional<String> replaces = context.authority().suggestsRenewals()
                ? predecessor.flatMap(old -> AcmeClient.renewalName(old.leaf()))
                : Optional.empty();
        Order order;
        try {
            OrderBuilder builder = context.authority().newOrder(login, host);
            replaces.ifPresent(builder::replaces);
            order = builder.create();
        } catch (AcmeServerException e) {
            if (replaces.isEmpty() || !OrderFailure.worthANewOrder(e)) {
                throw e;
            }
            log.debug(
                    "the CA refused to treat the order for {} as a renewal ({}); ordering a new certificate"
                            + " instead",
                    host,
                    e.getMessage());
            order = context.authority().newOrder(login, host).create();
        }
        context.ordered(host, order.getLocation().toString());
        return order;
    }

    private Optional<Order> resume(Login login) throws AcmeException {
        if (record.order().isEmpty()) {
            return Optional.empty();
        }
        try {
            Order order = login.bindOrder(URI.create(record.order().get()).toURL());
            order.fetch();
            boolean usable = isUsable(
                    order.getStatus(),
                    keys.get(host, order.getLocation().toString()).isPresent());
            boolean sameHost = order.getIdentifiers().equals(List.of(AcmeClient.identifier(host)));
            boolean inTime = order.getExpires()
                    .map(context.authority().clock().now(context.now())::isBefore)
                    .orElse(true);
            return usable && sameHost && inTime ? Optional.of(order) : Optional.empty();
        } catch (AcmeServerException | AcmeProtocolException | MalformedURLException | IllegalArgumentException e) {
            log.debug("the order for {} cannot be resumed: {}", host, e.getMessage());
            return Optional.empty();
        }
    }

    /**
     * Returns whether this load balancer can resume an existing order. If the certificate signing request has already
     * been sent, resuming requires the certificate's private key.
     *
     * @param keyHere whether this load balancer has the private key
     */
    static boolean isUsable(Status status, boolean keyHere) {
        return switch (status) {
            case PENDING, READY -> true;
            case PROCESSING, VALID -> keyHere;
            default -> false;
        };
    }

    private IssuedCertificate finish(Order order, boolean resumed)
            throws AcmeException, OrderFailure, InterruptedException {
        order.fetch();
        String url = order.getLocation().toString();
        Optional<KeyPair> kept = keys.get(host, url);
        boolean finalized =
                kept.isPresent() && isUsable(order.getStatus(), true) && !isUsable(order.getStatus(), false);
        if (finalized || await(order, Set.of(Status.READY, Status.VALID, Status.INVALID)) == Status.READY) {
            KeyPair pair = kept.orElseGet(P256::generate);
            if (!finalized) {
                keys.put(host, url, pair);
                order.execute(AcmeClient.signingRequest(host, pair));
                order.fetch();
            }
            if (await(order, Set.of(Status.VALID, Status.INVALID)) == Status.VALID) {
                IssuedCertificate certificate = certificate(order, pair);
                keys.remove(host);
                return certificate;
            }
        }
        if (order.getStatus() == Status.PENDING || order.getStatus() == Status.PROCESSING) {
            String why = "the CA has not signed the certificate in time";
            throw resumed && record.streak() >= MAX_RESUMPTIONS ? OrderFailure.authority(why) : OrderFailure.local(why);
        }
        // Even a VALID order is a failure at this point. Another load balancer completed the order, so we lack the
        // private key.
        String why =
                order.getError().map(OrderFailure::text).orElse("the order ended with status " + order.getStatus());
        throw OrderFailure.authority(why)
                .resumable(isUsable(order.getStatus(), keys.get(host, url).isPresent()));
    }

    private Status await(Order order, Set<Status> statuses) throws AcmeException, InterruptedException {
        return context.authority().clock().await(order, statuses, SIGNING);
    }

    private IssuedCertificate certificate(Order order, KeyPair pair) throws AcmeException, OrderFailure {
        Certificate signed = order.getCertificate();
        signed.download();
        try {
            return IssuedCertificate.checked(host, signed.getCertificateChain(), pair.getPrivate());
        } catch (GeneralSecurityException e) {
            throw OrderFailure.authority("the certificate from the CA is not usable: " + e.getMessage());
        }
    }
}
