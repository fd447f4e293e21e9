package org.trestle.operations.certificates.acme;

import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.trestle.operations.certificates.acme.AcmeStore.Issued;
import org.trestle.operations.certificates.acme.OrderPlan.Reason;

/** Decides whether the cluster needs a new certificate. Only the ACME thread calls {@link #plan}. */
final class OrderPlanner {
    private final AcmeConfig config;
    private final AcmeDnsNameSelector names;
    private final RenewalSchedule schedule;

    private boolean started;
    private @Nullable X509Certificate certificateAtStart;
    private volatile boolean outdated;

    OrderPlanner(AcmeConfig config, AcmeDnsNameSelector names, RenewalSchedule schedule) {
        this.config = config;
        this.names = names;
        this.schedule = schedule;
    }

    /**
     * Returns the order to place, or null if none is needed.
     *
     * @param requested whether an operator has asked for a new certificate
     */
    @Nullable
    OrderPlan plan(@Nullable Issued current, boolean requested, Instant now) {
        if (!started) {
            started = true;
            certificateAtStart = current == null ? null : current.certificate();
        }
        outdated = current != null
                && !current.certificate().equals(certificateAtStart)
                && !current.origin().options().isEmpty()
                && !current.origin().options().equals(config.fingerprint());
        List<String> wanted = names.wanted();
        if (wanted.isEmpty()) {
            return null;
        }
        Set<String> required = new HashSet<>(names.required());
        if (current == null) {
            return new OrderPlan(Reason.MISSING, wanted, required, Set.of(), null);
        }
        boolean urgent = !now.isBefore(RenewalSchedule.latest(current.certificate()));
        if (outdated && !requested && !urgent) {
            return null;
        }
        List<String> present = current.origin().names();
        List<String> all = new ArrayList<>(wanted);
        present.stream()
                .filter(name -> names.isRetained(name) && !wanted.contains(name))
                .forEach(all::add);
        if (!current.origin().directory().equals(config.directory().toString())) {
            return new OrderPlan(Reason.DIRECTORY_CHANGED, all, required, Set.of(), null);
        }
        if (!urgent) {
            // Make a name mandatory if it is still wanted and is in the current certificate. Otherwise a temporary
            // validation failure, such as a node that is down, would drop the name from the new certificate.
            wanted.stream().filter(present::contains).forEach(required::add);
        }
        if (requested || !now.isBefore(schedule.update(current, now))) {
            return new OrderPlan(
                    requested ? Reason.REQUESTED : Reason.RENEWAL, all, required, Set.of(), current.certificate());
        }
        return Set.copyOf(all).equals(Set.copyOf(present))
                ? null
                : new OrderPlan(Reason.NAMES_CHANGED, all, required, Set.copyOf(present), current.certificate());
    }

    /**
     * Returns whether this node's ACME options appear to be out of date. Thread-safe.
     *
     * <p>This is the case if a node with different options has obtained the certificate since this node started, as
     * happens during a rolling restart. This node then does not replace the certificate. Otherwise the two nodes would
     * replace each other's certificates until the CA's rate limit is reached.
     */
    boolean isOutdated() {
        return outdated;
    }
}
