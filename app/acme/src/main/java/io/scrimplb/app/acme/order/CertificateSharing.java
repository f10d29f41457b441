package io.scrimplb.app.acme.order;

import io.scrimplb.app.core.peers.PeerView;
import io.scrimplb.app.core.peers.Topic;
import java.net.InetAddress;
import java.security.GeneralSecurityException;
import java.security.PublicKey;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Exchanges certificates, the account, the ledger and challenges with the other load balancers. A load balancer that
 * joins sends all others a hello with what it has. Each answers with what is missing, some certificates at a time, until
 * nothing is left. Changes are sent at once. Hellos are repeated now and then, in case a message was lost. Only for
 * the event thread.
 */
final class CertificateSharing {

    /** Fetches a challenge for another load balancer. May answer on any thread. */
    interface Checker {
        void check(SharingMessage.CheckRequest request, Consumer<PreflightCheck.Result> answer);
    }

    private static final Logger LOG = LoggerFactory.getLogger(CertificateSharing.class);

    /** Certificates in one answer: about 150 kB. Messages that wait for a member may take 2 MiB. */
    private static final int ANSWER = 16;

    private final AcmeState state;
    private final Topic<SharingMessage> topic;
    private final SealedBox box = new SealedBox();
    private final Supplier<Set<InetAddress>> ownAddresses;

    private final Checker checker;

    /** Results of checks that other load balancers were asked for, by the id of the request. */
    private final Map<Long, CompletableFuture<PreflightCheck.Result>> checks = new HashMap<>();

    private final Set<String> otherAuthority = new LinkedHashSet<>();
    private long lastCheck;

    CertificateSharing(
            AcmeState state, Topic<SharingMessage> topic, Supplier<Set<InetAddress>> ownAddresses, Checker checker) {

        this.state = state;
        this.topic = topic;
        this.ownAddresses = ownAddresses;

        this.checker = checker;
    }

    void view(PeerView view) {
        List<String> gone = state.members().view(view, state.now());
        state.challenges().removeMembers(gone);
        otherAuthority.removeAll(gone);
        state.challenges().completeWaiting();
    }

    /** Sends the hellos that are due, and stops waiting for load balancers that do not take part. */
    void tick() {
        state.members().dueForHello(state.now()).forEach(this::sendHello);
        challengesShown();
    }

    /** Confirms to others that the proxy answers their challenges now, if it does. */
    void challengesShown() {
        state.challenges()
                .confirmations()
                .forEach((member, revision) -> topic.send(member, new SharingMessage.ChallengesShown(revision)));
        state.challenges().completeWaiting();
    }

    private void sendHello(String member) {
        Set<String> have = state.certificates().known();
        state.account().ifPresent(account -> have.add(account.shortName()));
        have.addAll(state.ledger().lostAccounts());
        boolean first = !state.members().isComplete(member);
        topic.send(member, new SharingMessage.Hello(first, box.publicKey(), have, ownAddresses.get()));
    }

    /**
     * Handles a message.
     *
     * @return whether certificates, orders or challenges may have changed
     */
    boolean received(String from, SharingMessage message) {
        if (message instanceof SharingMessage.OtherAuthority && otherAuthority.add(from)) {
            LOG.warn(
                    "load balancer {} gets its certificates from another authority, so it shares none with this one",
                    from);
        } else if (message instanceof SharingMessage.Hello hello) {
            return answer(from, hello);
        } else if (message instanceof SharingMessage.EndOfAnswer end) {
            if (state.members().answered(from, end.more())) {
                sendHello(from);
            }
            return true;
        } else if (message instanceof SharingMessage.Certificate certificate) {
            return received(from, certificate);
        } else if (message instanceof SharingMessage.Account account) {
            return received(account);
        } else if (message instanceof SharingMessage.Ledger ledger) {
            return state.merge(ledger.part());
        } else if (message instanceof SharingMessage.Challenges challenges) {
            state.challenges().received(from, challenges);
            return true;
        } else if (message instanceof SharingMessage.ChallengesShown shown) {
            state.members().confirmed(from, shown.revision());
            state.challenges().completeWaiting();
        } else if (message instanceof SharingMessage.CheckRequest request) {
            checker.check(request, result -> topic.send(from, new SharingMessage.CheckResult(request.id(), result)));
        } else if (message instanceof SharingMessage.CheckResult checked) {
            CompletableFuture<PreflightCheck.Result> answer = checks.remove(checked.id());
            if (answer != null) {
                answer.complete(checked.result());
            }
        }
        return false;
    }

    private boolean answer(String from, SharingMessage.Hello hello) {
        PublicKey key;
        try {
            key = SealedBox.publicKey(hello.key());
        } catch (GeneralSecurityException e) {
            LOG.warn("load balancer {} sent a key that cannot be used: {}", from, e.getMessage());
            return false;
        }
        state.members().helloReceived(from, key, hello.addresses());
        Set<String> have = hello.have();
        state.account()
                .filter(account -> !have.contains(account.shortName()))
                .ifPresent(account -> topic.send(from, sealed(key, account)));
        int left = ANSWER;
        boolean more = false;
        for (IssuedCertificate certificate : state.certificates().all()) {
            if (have.contains(certificate.shortName())) {
                continue;
            }
            if (left == 0) {
                more = true;
                break;
            }
            left--;
            topic.send(from, sealed(key, certificate));
        }
        if (hello.first()) {
            sendLedger(from);
        }
        topic.send(from, state.challenges().own());
        topic.send(from, new SharingMessage.EndOfAnswer(more));
        return true;
    }

    private void sendLedger(String member) {
        List<String> hosts = List.copyOf(state.ledger().contents().hosts().keySet());
        if (hosts.isEmpty()) {
            topic.send(member, ledgerOf(hosts));
        }
        topic.sendSplit(List.of(member), hosts, this::ledgerOf);
    }

    /** The entries of some hosts, and what applies to all hosts. */
    private SharingMessage ledgerOf(List<String> hosts) {
        Map<String, HostRecord> part = new TreeMap<>();
        hosts.forEach(host -> part.put(host, state.ledger().host(host)));
        return new SharingMessage.Ledger(state.ledger().part(part));
    }

    private boolean received(String from, SharingMessage.Certificate message) {
        String host = message.host();
        if (!WantedCertificates.isIssuable(host)) {
            return false;
        }
        try {
            IssuedCertificate certificate = IssuedCertificate.read(host, box.open(host, message.sealed()));
            boolean added = state.add(certificate);
            if (added) {
                state.members().useful(from);
                LOG.info(
                        "received the certificate of {} from another load balancer, valid until {}",
                        host,
                        certificate.notAfter());
            }
            return added;
        } catch (GeneralSecurityException e) {
            LOG.warn("the certificate of {} from load balancer {} is not used: {}", host, from, e.getMessage());
            return false;
        }
    }

    private boolean received(SharingMessage.Account message) {
        try {
            return state.add(AcmeAccount.read(box.open(SharingMessage.Account.CONTEXT, message.sealed())));
        } catch (GeneralSecurityException e) {
            LOG.warn("an account from another load balancer is not used: {}", e.getMessage());
            return false;
        }
    }

    /** Sends a new certificate to all. */
    void send(IssuedCertificate certificate) {
        state.members().participants().forEach((member, key) -> topic.send(member, sealed(key, certificate)));
    }

    /** Sends a new account to all. */
    void send(AcmeAccount account) {
        state.members().participants().forEach((member, key) -> topic.send(member, sealed(key, account)));
    }

    /** Sends the ledger entry of a host to all. */
    void sendLedgerOf(String host) {
        sendToAll(ledgerOf(List.of(host)));
    }

    /** Sends to all the accounts that the authority no longer knows. */
    void sendLostAccounts() {
        sendToAll(ledgerOf(List.of()));
    }

    /** Sends the challenges of this load balancer to all. */
    void sendChallenges() {
        sendToAll(state.challenges().own());
    }

    /**
     * Asks another load balancer to fetch a challenge.
     *
     * @param answer completed with the result; a caller that no longer waits cancels it
     */
    void requestCheck(
            String member, int port, SharedChallenge.Http challenge, CompletableFuture<PreflightCheck.Result> answer) {
        checks.values().removeIf(CompletableFuture::isDone);
        checks.put(++lastCheck, answer);
        topic.send(member, new SharingMessage.CheckRequest(lastCheck, port, challenge));
    }

    /** Addresses of all load balancers that take part, this one included. */
    Set<InetAddress> addresses() {
        Set<InetAddress> all = new HashSet<>(ownAddresses.get());
        all.addAll(state.members().addresses());
        return all;
    }

    private void sendToAll(SharingMessage message) {
        topic.send(state.members().participants().keySet(), message);
    }

    private static SharingMessage sealed(PublicKey key, IssuedCertificate certificate) {
        return new SharingMessage.Certificate(
                certificate.host(), SealedBox.seal(key, certificate.host(), certificate.pem()));
    }

    private static SharingMessage sealed(PublicKey key, AcmeAccount account) {
        return new SharingMessage.Account(SealedBox.seal(key, SharingMessage.Account.CONTEXT, account.json()));
    }
}
