package io.scrimplb.seed.provider;

import java.net.InetAddress;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.Arrays;
import java.util.Collections;
import java.util.Hashtable;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import javax.naming.Context;
import javax.naming.NameNotFoundException;
import javax.naming.NamingException;
import javax.naming.directory.Attribute;
import javax.naming.directory.Attributes;
import javax.naming.directory.InitialDirContext;

/**
 * Looks up DNS records with the JDK's DNS client. For addresses it can also ask the operating system, which reads the
 * hosts file and applies search domains.
 */
final class DnsLookup {
    /** Timeout for the first attempt. The two retries wait 2 s and 4 s. */
    private static final Duration INITIAL_TIMEOUT = Duration.ofSeconds(1);

    private static final String ATTEMPTS = "3";
    private static final Duration SYSTEM_TIMEOUT = Duration.ofSeconds(5);

    private final String servers;
    private final boolean askSystem;
    private final Duration initialTimeout;
    private final Duration systemTimeout;

    private DnsLookup(String servers, boolean askSystem, Duration initialTimeout, Duration systemTimeout) {
        this.servers = servers;
        this.askSystem = askSystem;
        this.initialTimeout = initialTimeout;
        this.systemTimeout = systemTimeout;
    }

    /** Returns a lookup that uses this machine's name servers and the operating system's resolver. */
    static DnsLookup system() {
        return new DnsLookup("dns:", true, INITIAL_TIMEOUT, SYSTEM_TIMEOUT);
    }

    DnsLookup withSystemTimeout(Duration timeout) {
        return new DnsLookup(servers, askSystem, initialTimeout, timeout);
    }

    /** Returns a lookup that queries only the name server at the given {@code host:port}. */
    static DnsLookup of(String server, Duration initialTimeout) {
        return new DnsLookup("dns://" + server, false, initialTimeout, SYSTEM_TIMEOUT);
    }

    /**
     * Returns the records of the given type in text form, or an empty list if there are none.
     *
     * @throws NamingException if no name server responds
     */
    // JNDI is normally banned because a lookup can return arbitrary Java objects. It is safe here, because the DNS
    // provider returns only strings and bytes.
    @SuppressWarnings("BanJNDI")
    List<String> records(String name, String type) throws NamingException {
        Hashtable<String, String> settings = new Hashtable<>();
        settings.put(Context.INITIAL_CONTEXT_FACTORY, "com.sun.jndi.dns.DnsContextFactory");
        settings.put(Context.PROVIDER_URL, servers);
        settings.put("com.sun.jndi.dns.timeout.initial", String.valueOf(initialTimeout.toMillis()));
        settings.put("com.sun.jndi.dns.timeout.retries", ATTEMPTS);
        InitialDirContext context = new InitialDirContext(settings);
        try {
            Attributes attributes = context.getAttributes(name, new String[] {type});
            Attribute attribute = attributes.get(type);
            if (attribute == null) {
                return List.of();
            }
            // Name servers shuffle their answers. Sorting keeps the log stable.
            return Collections.list(attribute.getAll()).stream()
                    .map(String::valueOf)
                    .sorted()
                    .toList();
        } catch (NameNotFoundException e) {
            return List.of();
        } finally {
            context.close();
        }
    }

    /** Resolves a name through the operating system. Returns an empty list on failure or timeout. */
    List<String> systemAddresses(String name) {
        if (!askSystem) {
            return List.of();
        }
        CompletableFuture<List<String>> answer = new CompletableFuture<>();
        Thread asking = new Thread(() -> answer.complete(byName(name)), "scrimp-seed-dns");
        asking.setDaemon(true);
        asking.start();
        try {
            return answer.get(systemTimeout.toMillis(), TimeUnit.MILLISECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return List.of();
        } catch (TimeoutException | ExecutionException e) {
            return List.of();
        }
    }

    private static List<String> byName(String name) {
        try {
            return Arrays.stream(InetAddress.getAllByName(name))
                    .map(InetAddress::getHostAddress)
                    .toList();
        } catch (UnknownHostException | RuntimeException e) {
            return List.of();
        }
    }
}
