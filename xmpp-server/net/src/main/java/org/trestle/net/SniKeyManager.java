package org.trestle.net;

import java.net.Socket;
import java.security.Principal;
import java.security.PrivateKey;
import java.security.cert.X509Certificate;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.Function;
import javax.net.ssl.ExtendedSSLSession;
import javax.net.ssl.SNIHostName;
import javax.net.ssl.SNIServerName;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLSession;
import javax.net.ssl.X509ExtendedKeyManager;
import org.jspecify.annotations.Nullable;

/**
 * Selects the certificate for a TLS handshake. It uses the SNI name (RFC 6066 3) if there is one. Otherwise it uses the
 * domain from the stream header before STARTTLS, which is passed as the engine's peer host. The fallback is the node's
 * own certificate.
 *
 * <p>Certificates can be replaced at runtime. Handshakes in progress keep using the previous ones.
 */
public final class SniKeyManager extends X509ExtendedKeyManager {
    private static final String OWN = "";
    private static final String SEPARATOR = "#";
    private static final String RESERVED = "reserved-";

    private volatile Generation current;
    private volatile Generation previous;
    private volatile Function<String, @Nullable ServerIdentity> reserved = name -> null;

    /**
     * An immutable snapshot of all certificates and their keys, by domain. The node's default certificate is stored
     * under the empty name.
     */
    private record Generation(int number, Map<String, ServerIdentity> identities, boolean unsupportedByBoringSsl) {

        static Generation of(int number, Map<String, ServerIdentity> identities) {
            return new Generation(
                    number,
                    Map.copyOf(identities),
                    identities.values().stream()
                            .map(identity -> identity.key().getAlgorithm())
                            .anyMatch(algorithm -> !algorithm.equals("RSA") && !algorithm.equals("EC")));
        }
    }

    public SniKeyManager(ServerIdentity own) {
        current = Generation.of(0, Map.of(OWN, own));
        previous = current;
    }

    /** Returns the node's default key and certificate, which clients get if no domain's certificate applies. */
    public ServerIdentity own() {
        return Objects.requireNonNull(current.identities().get(OWN));
    }

    /** Returns the distinct certificates that clients can get, the default one first. */
    public List<X509Certificate> certificates() {
        return new TreeMap<>(current.identities())
                .values().stream().map(ServerIdentity::certificate).distinct().toList();
    }

    /** Replaces all keys and certificates: the node's default ({@code own}) and those of the individual domains. */
    public void replace(ServerIdentity own, Map<String, ServerIdentity> byDomain) {
        Map<String, ServerIdentity> all = new HashMap<>();
        byDomain.forEach((domain, identity) -> all.put(SubjectAltNames.ascii(domain), identity));
        all.put(OWN, own);
        if (all.equals(current.identities())) {
            // The certificates are unchanged, so do not create a new snapshot of them. Only the last two snapshots are
            // kept, and handshakes in progress may still use the older one. A new snapshot would also make the TLS
            // provider cache the same keys again.
            return;
        }
        previous = current;
        current = Generation.of(previous.number() + 1, all);
    }

    /**
     * Sets the identities for server names that are not hosts. The function returns null for all other names. It is called
     * in each handshake, and must not block.
     */
    public void reserveNames(Function<String, @Nullable ServerIdentity> identities) {
        reserved = identities;
    }

    /** The alias changes with the chain, because the TLS provider caches the keys by alias. */
    private static String reservedAlias(String name, ServerIdentity identity) {
        return RESERVED + identity.chain().hashCode() + SEPARATOR + name;
    }

    @Override
    public @Nullable String chooseEngineServerAlias(
            String keyType, Principal @Nullable [] issuers, @Nullable SSLEngine engine) {
        Generation now = current;
        String requestedName = engine == null ? OWN : serverName(engine);
        ServerIdentity special = reserved.apply(requestedName);
        if (special != null) {
            return fits(keyType, special.key().getAlgorithm()) ? reservedAlias(requestedName, special) : null;
        }
        String name = identityName(now, requestedName);
        ServerIdentity identity = now.identities().get(name);
        boolean fits = identity != null && fits(keyType, identity.key().getAlgorithm());
        return fits ? now.number() + SEPARATOR + name : null;
    }

    /**
     * Returns whether a key's algorithm is the one that TLS asks for. TLS asks for "EC", or for "EC_RSA" if the
     * issuer's key type matters. "RSASSA-PSS" must not match "RSA".
     */
    private static boolean fits(String keyType, String algorithm) {
        return keyType.equals(algorithm) || keyType.startsWith(algorithm + "_");
    }

    /**
     * Returns whether the JDK's TLS provider must be used, because BoringSSL does not support the type of one of the
     * private keys.
     */
    public boolean needsJdkProvider() {
        return current.unsupportedByBoringSsl();
    }

    /** Returns the identity that a client gets if it asks for this host. */
    public ServerIdentity forHost(String host) {
        Generation now = current;
        return Objects.requireNonNull(now.identities().get(identityName(now, SubjectAltNames.ascii(host))));
    }

    /**
     * Selects the certificate to present for a host, and returns the name under which it is stored. The first choice is
     * the host's own certificate. The second is the parent domain's certificate if it is also valid for the host, as is
     * common for a MUC service. The fallback is the node's default certificate.
     */
    private static String identityName(Generation generation, String host) {
        if (generation.identities().containsKey(host)) {
            return host;
        }
        String parent = host.substring(host.indexOf('.') + 1);
        ServerIdentity ofParent = generation.identities().get(parent);
        return ofParent != null && ofParent.covers(host) ? parent : OWN;
    }

    /** Returns whether this host has its own certificate, or the node's default certificate is valid for it. */
    public boolean covers(String host) {
        Map<String, ServerIdentity> all = current.identities();
        return all.containsKey(SubjectAltNames.ascii(host)) || own().covers(host);
    }

    private static String serverName(SSLEngine engine) {
        SSLSession session = engine.getHandshakeSession();
        if (session instanceof ExtendedSSLSession extended) {
            for (SNIServerName name : extended.getRequestedServerNames()) {
                if (name instanceof SNIHostName host) {
                    return host.getAsciiName().toLowerCase(Locale.ROOT);
                }
            }
        }
        String named = engine.getPeerHost();
        return named == null ? OWN : SubjectAltNames.ascii(named);
    }

    private @Nullable ServerIdentity identity(@Nullable String alias) {
        if (alias == null) {
            return null;
        }
        int separator = alias.indexOf(SEPARATOR);
        if (alias.startsWith(RESERVED)) {
            String name = alias.substring(separator + 1);
            ServerIdentity special = reserved.apply(name);
            return special != null && alias.equals(reservedAlias(name, special)) ? special : null;
        }
        String number = alias.substring(0, separator);
        for (Generation generation : List.of(current, previous)) {
            if (number.equals(Integer.toString(generation.number()))) {
                return generation.identities().get(alias.substring(separator + 1));
            }
        }
        return null;
    }

    @Override
    public X509Certificate @Nullable [] getCertificateChain(@Nullable String alias) {
        ServerIdentity identity = identity(alias);
        return identity == null ? null : identity.chain().toArray(X509Certificate[]::new);
    }

    @Override
    public @Nullable PrivateKey getPrivateKey(@Nullable String alias) {
        ServerIdentity identity = identity(alias);
        return identity == null ? null : identity.key();
    }

    @Override
    public @Nullable String chooseServerAlias(String keyType, Principal @Nullable [] issuers, @Nullable Socket socket) {
        return chooseEngineServerAlias(keyType, issuers, null);
    }

    @Override
    public String[] getServerAliases(String keyType, Principal @Nullable [] issuers) {
        String alias = chooseEngineServerAlias(keyType, issuers, null);
        return alias == null ? new String[0] : new String[] {alias};
    }

    @Override
    public String[] getClientAliases(String keyType, Principal @Nullable [] issuers) {
        return new String[0];
    }

    @Override
    public @Nullable String chooseClientAlias(
            String[] keyType, Principal @Nullable [] issuers, @Nullable Socket socket) {
        return null;
    }
}
