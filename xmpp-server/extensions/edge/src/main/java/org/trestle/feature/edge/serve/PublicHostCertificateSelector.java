package org.trestle.feature.edge.serve;

import java.time.Instant;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.feature.edge.EdgePublicHostname;
import org.trestle.feature.edge.EdgeStore;
import org.trestle.net.ServerIdentity;
import org.trestle.net.SniKeyManager;
import org.trestle.runtime.pki.CertificateExpiryTracker;
import org.trestle.runtime.pki.CertificateProblem;
import org.trestle.runtime.pki.PkiException;

/**
 * Selects the certificate for each public host name that the edge proxies serve. In order of preference, it is the
 * certificate given to {@code edge publish}, the node's certificate if that covers the name, or a self-signed
 * certificate for that name alone. Thread-safe.
 */
public final class PublicHostCertificateSelector {
    private static final Logger log = LoggerFactory.getLogger(PublicHostCertificateSelector.class);

    private final EdgeStore store;
    private final SniKeyManager node;
    private final SniKeyManager keys;
    private final Supplier<Instant> clock;
    private final Object lock = new Object();
    private volatile Map<String, ServerIdentity> byName = Map.of();

    /** @param node the certificates of the node and its domains */
    public PublicHostCertificateSelector(EdgeStore store, SniKeyManager node, Supplier<Instant> clock) {
        this.store = store;
        this.node = node;
        this.keys = new SniKeyManager(node.own());
        this.clock = clock;
    }

    /** Returns the key manager that selects the certificate for TLS connections from outside browsers. */
    public SniKeyManager keys() {
        return keys;
    }

    /** Returns the certificate that is presented for each published name. */
    public Map<String, ServerIdentity> byName() {
        return byName;
    }

    /**
     * Returns a problem for each public name's certificate that expires soon. The node's own certificates are skipped,
     * because they have a separate alarm.
     */
    public List<CertificateProblem> problems() {
        return byName.entrySet().stream()
                .filter(name -> !name.getValue().equals(node.forHost(name.getKey())))
                .flatMap(name -> Stream.ofNullable(
                        CertificateExpiryTracker.ofPublishedName(name.getKey(), name.getValue(), clock.get())))
                .toList();
    }

    /** Applies changed names and certificates. This parses keys, so it must not run on an event loop. */
    public void reload() {
        synchronized (lock) {
            Map<String, ServerIdentity> selected = new LinkedHashMap<>();
            ServerIdentity withoutSni = null;
            for (EdgePublicHostname published : store.published()) {
                ServerIdentity identity = select(published);
                selected.put(published.name(), identity);
                if (withoutSni == null || published.isAddress()) {
                    withoutSni = identity;
                }
            }
            keys.replace(withoutSni == null ? node.own() : withoutSni, selected);
            byName = Collections.unmodifiableMap(selected);
        }
    }

    private ServerIdentity select(EdgePublicHostname published) {
        ServerIdentity ofNode = node.forHost(published.name());
        if (published.generated() && ofNode.covers(published.name())) {
            return ofNode;
        }
        try {
            return published.unpack(clock.get());
        } catch (PkiException unusable) {
            log.warn(
                    "the certificate of the published name {} cannot be used, so the node's certificate is presented: {}",
                    published.name(),
                    unusable.getMessage());
            return ofNode;
        }
    }
}
