package org.trestle.node.pki;

import io.micrometer.core.instrument.MeterRegistry;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.cluster.budget.TaskMonitor;
import org.trestle.net.ServerIdentity;
import org.trestle.node.settings.HostedDomain;
import org.trestle.node.settings.HostedDomain.NamedPem;
import org.trestle.node.settings.NodeState;
import org.trestle.node.settings.SharedSettings;

/**
 * Certificates of further domains, renewed for all nodes from the files on this one. The one that was issued last counts, so
 * several nodes with files of their own come to the same.
 */
public final class DomainFiles {
    private static final Logger log = LoggerFactory.getLogger(DomainFiles.class);

    private final SharedSettings settings;
    private final TaskMonitor replication;
    private final Preflight preflight;
    private final Supplier<Instant> clock;
    private volatile List<Concern> concerns = List.of();

    public DomainFiles(SharedSettings settings, Preflight preflight, Supplier<Instant> clock, MeterRegistry registry) {
        this.replication = new TaskMonitor("domain-certificate-renewal", registry);
        this.settings = settings;
        this.preflight = preflight;
        this.clock = clock;
    }

    /** An identity as it travels through the cluster: with what is needed alone, for a row has no room for all authorities. */
    public static HostedDomain.Identity pack(
            ServerIdentity identity, String key, String certificate, @Nullable String bundle) {
        Object[] chain = identity.chain().toArray();
        return new HostedDomain.Identity(
                named(key, identity.key()), named(certificate, chain), bundle == null ? null : named(bundle, chain));
    }

    private static NamedPem named(String name, Object... objects) {
        return new NamedPem(name, new String(PemText.write(objects), StandardCharsets.US_ASCII));
    }

    /** What the cluster has for a domain. */
    static ServerIdentity unpack(HostedDomain.Identity identity, Instant now) throws PkiException {
        NamedPem bundle = identity.bundle();
        return IdentityFiles.read(
                file(identity.key()), file(identity.certificate()), bundle == null ? null : file(bundle), now);
    }

    private static PkiFile file(NamedPem file) {
        return new PkiFile(file.name(), file.pem().getBytes(StandardCharsets.UTF_8));
    }

    /** Reads the files again; one caller at a time. */
    public void renew(NodeState state) {
        replication.succeeded(); // Any renewal that failed earlier is attempted again below.
        List<Concern> found = new ArrayList<>();
        for (HostedDomain domain : settings.domains()) {
            HostedDomain.Identity identity = domain.identity();
            List<String> files = state.domainFiles().getOrDefault(domain.name(), List.of());
            if (identity != null && Followed.isThere(files)) {
                Concern concern = renew(domain.name(), identity, files);
                if (concern != null) {
                    found.add(concern);
                }
            }
        }
        found.stream().filter(each -> !concerns.contains(each)).forEach(each -> log.warn("{}", each.words()));
        concerns = List.copyOf(found);
    }

    private @Nullable Concern renew(String domain, HostedDomain.Identity identity, List<String> files) {
        Instant now = clock.get();
        ServerIdentity present;
        try {
            present = unpack(identity, now);
        } catch (PkiException unusable) {
            return null; // whoever shows it says so
        }
        try {
            ServerIdentity fresh = Followed.read(files).identity(now);
            if (issued(fresh).isAfter(issued(present))) {
                preflight.renewal(present, fresh, domain, now);
                NamedPem bundle = identity.bundle();
                keep(new HostedDomain(
                        domain,
                        pack(
                                fresh,
                                identity.key().name(),
                                identity.certificate().name(),
                                bundle == null ? null : bundle.name())));
            }
            return null;
        } catch (PkiException unusable) {
            return IdentitySource.notRenewed(domain + "'s", domain, present, String.valueOf(unusable.getMessage()));
        }
    }

    private static Instant issued(ServerIdentity identity) {
        return identity.certificate().getNotBefore().toInstant();
    }

    private void keep(HostedDomain domain) {
        settings.add(domain).whenComplete((done, failed) -> {
            if (failed == null) {
                log.info("the certificate of the domain {} was renewed, for all nodes", domain.name());
            } else {
                log.warn("the certificate of the domain {} is not renewed yet: {}", domain.name(), failed.toString());
                replication.failed(failed);
            }
        });
    }

    /** Newer certificates that cannot be used. Any thread. */
    public List<Concern> concerns() {
        return concerns;
    }
}
