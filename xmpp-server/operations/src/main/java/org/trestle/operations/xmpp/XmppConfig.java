package org.trestle.operations.xmpp;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;
import org.trestle.auth.attempts.AnonymousLoginLimiter;
import org.trestle.auth.attempts.AttemptLimits;
import org.trestle.auth.attempts.LoginFailureRateLimit;
import org.trestle.auth.cert.CertificateJidField;
import org.trestle.base.address.IpNetwork;
import org.trestle.runtime.config.ConfigurationException;
import org.trestle.runtime.config.Options;
import org.trestle.runtime.config.ProxyProtocolConfig;

/**
 * The XMPP options: {@code trestle.components}, {@code trestle.clients} and {@code trestle.limits}.
 *
 * @param plainNetworks the networks from which components may connect without TLS
 * @param clientProxies the load balancers in front of the client port
 * @param componentProxies the load balancers in front of the component port
 */
public record XmppConfig(
        List<IpNetwork> plainNetworks,
        Clients clients,
        Limits limits,
        ProxyProtocolConfig clientProxies,
        ProxyProtocolConfig componentProxies) {
    private static final String LIMITS = "trestle.limits.";
    private static final String LOGINS = "trestle.limits.failed-logins.";
    private static final String ANONYMOUS = "trestle.limits.anonymous-logins.";
    private static final int MAX_COUNT = 1_000_000;
    private static final Duration SECOND = Duration.ofSeconds(1);
    private static final Duration MAX_LOGIN_TIMEOUT = Duration.ofMinutes(5);
    private static final Duration MIN_RECOVERY = Duration.ofMillis(1);
    private static final Duration MAX_RECOVERY = Duration.ofDays(1);

    public XmppConfig {
        plainNetworks = List.copyOf(plainNetworks);
    }

    /**
     * The options for client authentication.
     *
     * @param attempts the rate limits for failed logins
     * @param anonymous the rate limits for anonymous logins
     * @param authorities the PEM file of the CAs that are trusted for client certificates, or null
     * @param certificateNames the certificate fields that are searched for JIDs
     * @param scramDowngradeProtection whether SCRAM's challenge has the attribute of XEP-0474
     */
    public record Clients(
            boolean plainOnLoopback,
            AttemptLimits attempts,
            AnonymousLoginLimiter.Limits anonymous,
            @Nullable Path authorities,
            List<CertificateJidField> certificateNames,
            boolean scramDowngradeProtection) {
        public Clients {
            certificateNames = List.copyOf(certificateNames);
        }
    }

    /** The resource limits for peers. Sizes are in bytes. */
    public record Limits(
            int stanza,
            int unauthenticated,
            int depth,
            int attributes,
            int namespaces,
            int names,
            Duration authentication,
            int unauthenticatedPerAddress,
            int clients,
            int components,
            int sessionsPerUser,
            int anonymousSessionsPerAddress,
            List<IpNetwork> reservedNetworks) {}

    public static XmppConfig read(Options options) throws ConfigurationException {
        return new XmppConfig(
                options.list(
                        "trestle.components.plain-networks",
                        "a list of networks, such as [\"127.0.0.0/8\", \"10.1.0.0/16\"]",
                        IpNetwork::of),
                new Clients(
                        options.flag("trestle.clients.plain-on-loopback"),
                        attempts(options),
                        anonymous(options),
                        options.pathOrNull("trestle.clients.certificate-authorities"),
                        options.list(
                                "trestle.clients.certificate-names",
                                "a list of xmpp-addr, email, dns and common-name",
                                XmppConfig::source),
                        options.flag("trestle.clients.scram-downgrade-protection")),
                limits(options),
                ProxyProtocolConfig.read(options, "trestle.proxy-protocol.client"),
                ProxyProtocolConfig.read(options, "trestle.proxy-protocol.component"));
    }

    private static Limits limits(Options options) throws ConfigurationException {
        return new Limits(
                options.bytes(LIMITS + "stanza", 10_000, 16 << 20),
                options.bytes(LIMITS + "unauthenticated", 4096, 1 << 20),
                options.count(LIMITS + "depth", 8, 1000),
                options.count(LIMITS + "attributes", 8, 1000),
                options.count(LIMITS + "namespaces", 8, 1000),
                options.count(LIMITS + "names", 16, 100_000),
                options.duration(LIMITS + "authentication", SECOND, MAX_LOGIN_TIMEOUT),
                options.count(LIMITS + "unauthenticated-per-address", 1, MAX_COUNT),
                options.count(LIMITS + "clients", 1, MAX_COUNT),
                options.count(LIMITS + "components", 1, MAX_COUNT),
                options.count(LIMITS + "sessions-per-user", 1, MAX_COUNT),
                options.count(LIMITS + "anonymous-sessions-per-address", 1, MAX_COUNT),
                options.list(
                        LIMITS + "reserved-networks", "a list of networks, such as [\"10.1.0.0/16\"]", IpNetwork::of));
    }

    private static AttemptLimits attempts(Options options) throws ConfigurationException {
        return new AttemptLimits(
                budget(options, LOGINS + "per-address", SECOND),
                budget(options, LOGINS + "per-account-and-address", SECOND),
                budget(options, LOGINS + "per-account", SECOND),
                options.count(LOGINS + "remembered", 1000, MAX_COUNT));
    }

    private static AnonymousLoginLimiter.Limits anonymous(Options options) throws ConfigurationException {
        return new AnonymousLoginLimiter.Limits(
                budget(options, ANONYMOUS + "per-address", MIN_RECOVERY),
                budget(options, ANONYMOUS + "per-node", MIN_RECOVERY));
    }

    private static LoginFailureRateLimit budget(Options options, String name, Duration shortest)
            throws ConfigurationException {
        return new LoginFailureRateLimit(
                options.count(name, 1, MAX_COUNT), options.duration(name + "-recovery", shortest, MAX_RECOVERY));
    }

    private static CertificateJidField source(String word) {
        return CertificateJidField.valueOf(word.toUpperCase(Locale.ROOT).replace('-', '_'));
    }
}
