package org.trestle.operations.diagnostics.metrics;

import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.MultiGauge;
import io.micrometer.core.instrument.Tags;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import org.trestle.net.ServerIdentity;

/** Publishes when each certificate that the node presents expires. */
public final class CertificateMetrics implements MetricsScraper.Source {
    private final Supplier<ServerIdentity> node;
    private final Supplier<ServerIdentity> relay;
    private final Supplier<Map<String, ServerIdentity>> domains;
    private final MultiGauge gauge;

    /** @param domains supplies the domains that have their own certificate */
    public CertificateMetrics(
            Supplier<ServerIdentity> node,
            Supplier<ServerIdentity> relay,
            Supplier<Map<String, ServerIdentity>> domains,
            MeterRegistry registry) {
        this.node = node;
        this.relay = relay;
        this.domains = domains;
        this.gauge = MultiGauge.builder("certificate.expiry.timestamp.seconds").register(registry);
    }

    @Override
    public void update() {
        List<MultiGauge.Row<?>> rows = new ArrayList<>();
        rows.add(row("node", "", node.get()));
        rows.add(row("turn", "", relay.get()));
        domains.get().forEach((domain, identity) -> rows.add(row("domain", domain, identity)));
        gauge.register(rows, true);
    }

    private static MultiGauge.Row<Number> row(String use, String domain, ServerIdentity identity) {
        long expiry = identity.certificate().getNotAfter().toInstant().getEpochSecond();
        return MultiGauge.Row.of(Tags.of("use", use, "domain", domain), expiry);
    }
}
