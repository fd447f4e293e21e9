package org.trestle.admin.certificates;

import java.security.SecureRandom;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.admin.settings.ClusterWideSettingsStore;
import org.trestle.admin.settings.HostedDomain;
import org.trestle.net.ServerIdentity;
import org.trestle.net.SniKeyManager;
import org.trestle.runtime.config.NodeConfig;
import org.trestle.runtime.pki.CertificateChain;
import org.trestle.runtime.pki.CertificateChecks;
import org.trestle.runtime.pki.CertificateExpiryTracker;
import org.trestle.runtime.pki.CertificateProblem;
import org.trestle.runtime.pki.CertificateValidator;
import org.trestle.runtime.pki.PkiDirectory;
import org.trestle.runtime.pki.PkiException;
import org.trestle.runtime.pki.SelfSignedIdentityStore;
import org.trestle.runtime.pki.TlsIdentityProvider;
import org.trestle.runtime.settings.LocalNodeSettings;

/**
 * Selects the certificates that the node presents. In order of precedence, it uses the one installed with {@code xmpp
 * certs}, the configured one, or a self-signed one. A domain that has its own certificate uses that instead.
 */
public final class NodeCertificates {
    private static final Logger log = LoggerFactory.getLogger(NodeCertificates.class);

    /** The remedy for a certificate that clients reject. */
    public static final String REMEDY = "install one that clients accept: \"xmpp certs <key> <crt> <bundle>\"";

    private final NodeConfig config;
    private final ClusterWideSettingsStore settings;
    private final SelfSignedIdentityStore selfSigned;
    private final Issuer issuer;
    private final CertificateValidator validator;
    private final TlsIdentityProvider source;
    private final Supplier<Instant> clock;
    private final Supplier<Instant> confirmedClock;
    private final SniKeyManager keys;
    private final CertificateExpiryTracker expiry = new CertificateExpiryTracker();
    private final List<Runnable> listeners = new CopyOnWriteArrayList<>();
    private volatile Map<String, ServerIdentity> domains = Map.of();
    private volatile List<CertificateProblem> problems = List.of();

    /** A CA from which the node orders certificates automatically. */
    @FunctionalInterface
    public interface Issuer {
        /** Returns the key and certificate that this CA has issued to the node, or null if there are none. */
        @Nullable
        ServerIdentity issued(Instant now) throws PkiException;

        /**
         * Returns whether the domain is deliberately excluded from certificate orders. Such a domain keeps the
         * self-signed certificate.
         */
        default boolean omits(String domain) {
            return false;
        }
    }

    public NodeCertificates(
            NodeConfig config,
            PkiDirectory files,
            ClusterWideSettingsStore settings,
            LocalNodeSettings state,
            Issuer issuer,
            Supplier<Instant> clock,
            Supplier<Instant> confirmedClock)
            throws PkiException {
        this.issuer = issuer;
        this.config = config;
        this.settings = settings;
        this.clock = clock;
        this.confirmedClock = confirmedClock;
        this.selfSigned = new SelfSignedIdentityStore(config.data(), new SecureRandom());
        this.validator = CertificateValidator.of(config);
        this.source = new TlsIdentityProvider(new TlsIdentityProvider.Dependencies(
                "the node's", "", files, config.tls(), this::withoutFiles, validator, clock));
        this.keys = new SniKeyManager(source.read(state.certificate()));
        activate(own());
    }

    private ServerIdentity withoutFiles() throws PkiException {
        ServerIdentity issued = issuer.issued(clock.get());
        return issued == null ? selfSigned.identity(names(), published(), clock.get(), confirmedClock.get()) : issued;
    }

    /** Returns the keys from which TLS handshakes choose. */
    public SniKeyManager keys() {
        return keys;
    }

    /** Returns the certificates that the node presents, the default one first, and the one that it will present next. */
    public List<X509Certificate> currentAndNext() {
        return Stream.concat(keys.certificates().stream(), Stream.ofNullable(selfSigned.successor()))
                .toList();
    }

    /** Returns the node's own key and certificate. */
    public ServerIdentity own() {
        return keys.own();
    }

    /** Returns the identities of the domains that have their own certificate. Thread-safe. */
    public Map<String, ServerIdentity> domainIdentities() {
        return domains;
    }

    /** Returns the problems with the certificates in use. Thread-safe. */
    public List<CertificateProblem> problems() {
        List<CertificateProblem> all = new ArrayList<>();
        CertificateExpiryTracker.expiring(own(), domains, clock.get()).forEach(ending -> all.add(ending.problem()));
        all.addAll(problems);
        CertificateProblem notRenewed = source.problem();
        if (notRenewed != null) {
            all.add(notRenewed);
        }
        return all;
    }

    /**
     * Returns the reasons why clients would reject the certificates of the served domains, or an empty list.
     * Thread-safe.
     */
    public List<String> objections() {
        List<String> found = new ArrayList<>();
        for (String domain : served()) {
            ServerIdentity presented = domains.getOrDefault(domain, own());
            CertificateChecks.problems(presented, domain, clock.get())
                    .forEach(objection -> found.add(describe(domain, presented, objection)));
        }
        return found;
    }

    /** Returns a text that is equal on nodes that present the same certificate for each served domain. Thread-safe. */
    public String presentedCertificates() {
        // A signature covers the whole certificate.
        return served().stream()
                .sorted()
                .map(domain -> domain + "="
                        + HexFormat.of()
                                .formatHex(keys.forHost(domain).certificate().getSignature()))
                .collect(Collectors.joining(" "));
    }

    private static String describe(String domain, ServerIdentity presented, String objection) {
        return "clients of " + domain + " refuse the certificate " + presented.certificateFile() + ": " + objection;
    }

    private Set<String> served() {
        Set<String> served = new LinkedHashSet<>();
        String primary = domain();
        if (primary != null) {
            served.add(primary);
        }
        served.addAll(settings.domainNames());
        return served;
    }

    /** Activates the certificate that {@code state} names. Fails without changing anything if it is unusable. */
    public void load(LocalNodeSettings state) throws PkiException {
        activate(source.read(state.certificate()));
        validate();
        listeners.forEach(Runnable::run);
    }

    /**
     * Checks the files from which the operator installed the node's certificate, and installs them again if they have
     * changed. Returns the newly installed certificate, or null if the files are unchanged or unusable.
     */
    public LocalNodeSettings.@Nullable Certificate installRenewed(LocalNodeSettings state) {
        return source.installRenewed(state.certificate(), own(), domain());
    }

    /**
     * Reloads all certificates and warns about those that expire soon. An unusable certificate never replaces a usable
     * one.
     */
    public void renew(LocalNodeSettings state) {
        activate(source.renew(state.certificate(), own(), domain()));
        validate();
        listeners.forEach(Runnable::run);
    }

    /** Registers a listener that is called after each reload of the certificates, on the thread that reloaded them. */
    public void onReload(Runnable read) {
        listeners.add(read);
    }

    private void activate(ServerIdentity fresh) {
        Map<String, ServerIdentity> byDomain = new HashMap<>();
        for (HostedDomain domain : settings.domains()) {
            HostedDomain.Identity identity = domain.identity();
            if (identity != null) {
                try {
                    byDomain.put(domain.name(), DomainCertificateRenewer.unpack(identity, clock.get()));
                } catch (PkiException unusable) {
                    log.warn(
                            "the certificate of the domain {} cannot be used, so the node's certificate is "
                                    + "presented instead: {}",
                            domain.name(),
                            unusable.getMessage());
                }
            }
        }
        keepSelfSignedForOmittedDomains(fresh, byDomain);
        if (!fresh.equals(own())) {
            log.info(
                    "now using the certificate {} (valid until {})",
                    fresh.certificateFile(),
                    fresh.certificate().getNotAfter().toInstant());
        }
        keys.replace(fresh, byDomain);
        domains = Map.copyOf(byDomain);
        expiry.due(fresh, byDomain, clock.get()).forEach(warning -> log.warn("{}", warning));
    }

    /**
     * Assigns the self-signed certificate to the internal domains that are left out of the node's ACME certificate.
     * Programs that connect to these domains may have been configured to trust the self-signed certificate.
     */
    private void keepSelfSignedForOmittedDomains(ServerIdentity fresh, Map<String, ServerIdentity> byDomain) {
        try {
            if (fresh.equals(issuer.issued(clock.get()))) {
                for (String domain : served()) {
                    if (!byDomain.containsKey(domain) && !fresh.covers(domain) && issuer.omits(domain)) {
                        byDomain.put(
                                domain, selfSigned.identity(names(), published(), clock.get(), confirmedClock.get()));
                    }
                }
            }
        } catch (PkiException unusable) {
            log.warn(
                    "internal domains get the node's certificate instead of a self-signed one: {}",
                    unusable.getMessage());
        }
    }

    /** Checks whether clients would accept the certificates in use, and caches the result because the check is slow. */
    private void validate() {
        Instant now = clock.get();
        List<CertificateProblem> found = new ArrayList<>();
        for (String domain : served()) {
            ServerIdentity presented = domains.getOrDefault(domain, own());
            List<String> objections = presented.equals(own()) && !CertificateChain.isRoot(presented.certificate())
                    ? validator.objections(presented, domain, now)
                    : CertificateChecks.problems(presented, domain, now);
            if (!objections.isEmpty() && CertificateChain.isValid(presented.certificate(), now)) {
                found.add(new CertificateProblem(
                        CertificateProblem.Kind.REFUSED,
                        domain,
                        describe(domain, presented, String.join("; ", objections)),
                        domain.equals(domain())
                                ? REMEDY
                                : "\"xmpp multi_domain add " + domain
                                        + " <key> <crt>\" gives the domain one that they accept"));
            }
        }
        String missing = validator.missingName(own());
        if (missing != null) {
            found.add(new CertificateProblem(
                    CertificateProblem.Kind.NAME_MISSING,
                    String.valueOf(validator.host()),
                    missing,
                    "obtain a certificate for both the domain and this name, and run \"xmpp certs <key> " + "<crt>\""));
        }
        found.stream()
                .filter(each -> !problems.contains(each))
                .forEach(each -> log.warn("{}; {}", each.message(), each.remedy()));
        problems = List.copyOf(found);
    }

    /** Returns the primary domain, or null while there is none. */
    private @Nullable String domain() {
        String shared = settings.domain();
        return shared == null ? config.domain() : shared;
    }

    /** Returns the names for the self-signed certificate: the domains, followed by this node's host name or address. */
    private List<String> names() {
        Set<String> names = new LinkedHashSet<>();
        String domain = domain();
        if (domain != null) {
            names.add(domain);
        }
        settings.domains().forEach(served -> names.add(served.name()));
        names.add(config.node().client().host());
        return List.copyOf(names);
    }

    /**
     * Returns the host name that the command "dns expected" proposes for this node. The list is empty if the node
     * already has a host name, or if there is no domain yet.
     */
    private List<String> published() {
        String domain = domain();
        return domain == null || validator.host() != null
                ? List.of()
                : List.of(config.node().hostName(domain));
    }
}
