package io.scrimplb.membership.trust;

import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.security.Principal;
import java.security.PrivateKey;
import java.security.cert.X509Certificate;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Collectors;
import javax.net.ssl.ExtendedSSLSession;
import javax.net.ssl.SNIHostName;
import javax.net.ssl.SNIServerName;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.X509ExtendedKeyManager;
import org.jspecify.annotations.Nullable;

/**
 * Selects a certificate that the peer trusts. While the cluster secret is being rotated, a member may have two
 * certificates from different CAs, and a peer may trust only one CA.
 *
 * <p>Each side therefore tells the other which CAs it trusts. The server uses the certificate request for this purpose.
 * The client uses the SNI field (RFC 6066, 3), in place of a host name. Immutable.
 */
final class IdentityChooser extends X509ExtendedKeyManager {
    /**
     * One of this process's certificate chains. The process has a single key pair, but a separate chain for each CA.
     *
     * @param authority the issuing CA
     * @param chain this process's certificate, followed by the join token's certificate if there is one
     */
    record Identity(ClusterAuthority authority, List<X509Certificate> chain) {
        Identity {
            chain = List.copyOf(chain);
        }
    }

    private static final String KEY_TYPE = "EC";
    private static final String HINT_SUFFIX = ".scrimp";
    private static final String HINT_SEPARATOR = "-";

    private final PrivateKey key;
    /** The identities in order of preference; never empty. A key alias is an index into this list. */
    private final List<Identity> identities;

    IdentityChooser(PrivateKey key, List<Identity> identities) {
        this.key = key;
        this.identities = List.copyOf(identities);
    }

    /**
     * Encodes the CAs that a client trusts, in order of preference, as a made-up SNI host name. The server reads this
     * name to choose a certificate that the client will accept.
     */
    static SNIServerName hintAt(List<ClusterAuthority> trusted) {
        return new SNIHostName(
                trusted.stream().map(ClusterAuthority::hint).collect(Collectors.joining(HINT_SEPARATOR)) + HINT_SUFFIX);
    }

    @Override
    public @Nullable String chooseEngineClientAlias(
            String[] keyTypes, Principal @Nullable [] issuers, @Nullable SSLEngine engine) {
        return Arrays.asList(keyTypes).contains(KEY_TYPE) ? forIssuers(issuers) : null;
    }

    @Override
    public @Nullable String chooseEngineServerAlias(
            String keyType, Principal @Nullable [] issuers, @Nullable SSLEngine engine) {
        if (!KEY_TYPE.equals(keyType)) {
            return null;
        }
        if (engine != null && engine.getHandshakeSession() instanceof ExtendedSSLSession session) {
            for (SNIServerName name : session.getRequestedServerNames()) {
                String text = new String(name.getEncoded(), StandardCharsets.US_ASCII);
                if (text.endsWith(HINT_SUFFIX)) {
                    return forHints(text.substring(0, text.length() - HINT_SUFFIX.length()));
                }
            }
        }
        return "0";
    }

    private String forIssuers(Principal @Nullable [] issuers) {
        if (issuers != null) {
            for (int i = 0; i < identities.size(); i++) {
                if (Arrays.asList(issuers)
                        .contains(identities.get(i).authority().name())) {
                    return Integer.toString(i);
                }
            }
        }
        // Nothing matches. Send the first certificate anyway, so that the server can report what is wrong.
        return "0";
    }

    private String forHints(String hints) {
        for (String hint : hints.split(HINT_SEPARATOR, -1)) {
            for (int i = 0; i < identities.size(); i++) {
                if (identities.get(i).authority().hint().equals(hint)) {
                    return Integer.toString(i);
                }
            }
        }
        return "0";
    }

    @Override
    public X509Certificate @Nullable [] getCertificateChain(String alias) {
        for (int i = 0; i < identities.size(); i++) {
            if (Integer.toString(i).equals(alias)) {
                return identities.get(i).chain().toArray(X509Certificate[]::new);
            }
        }
        return null;
    }

    @Override
    public PrivateKey getPrivateKey(String alias) {
        return key;
    }

    @Override
    public String @Nullable [] getClientAliases(String keyType, Principal @Nullable [] issuers) {
        return null;
    }

    @Override
    public @Nullable String chooseClientAlias(
            String[] keyTypes, Principal @Nullable [] issuers, @Nullable Socket socket) {
        return chooseEngineClientAlias(keyTypes, issuers, null);
    }

    @Override
    public String @Nullable [] getServerAliases(String keyType, Principal @Nullable [] issuers) {
        return null;
    }

    @Override
    public @Nullable String chooseServerAlias(String keyType, Principal @Nullable [] issuers, @Nullable Socket socket) {
        return null;
    }
}
