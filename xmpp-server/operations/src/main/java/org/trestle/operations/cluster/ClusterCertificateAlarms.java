package org.trestle.operations.cluster;

import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import org.trestle.admin.alarm.Alarm;
import org.trestle.admin.alarm.AlarmTracker;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.ClusterCertificates;
import org.trestle.cluster.api.ClusterStatus;

/** Raises an alarm for each certificate between the members whose automatic renewal is overdue. */
public final class ClusterCertificateAlarms implements AlarmTracker.Source {
    public static final String CLUSTER_CERTIFICATE_NOT_RENEWED = "clusterCertificateNotRenewed";

    private static final Duration WARNING_PERIOD = Duration.ofDays(365);
    private static final String ROTATE = "run \"xmpp cluster ca rotate\", which renews it or says what prevents that";

    private final Cluster cluster;
    private final ClusterCertificates certificates;
    private final InstantSource clock;

    public ClusterCertificateAlarms(Cluster cluster, ClusterCertificates certificates, InstantSource clock) {
        this.cluster = cluster;
        this.certificates = certificates;
        this.clock = clock;
    }

    @Override
    public List<Alarm> now() {
        ClusterCertificates.Status status = certificates.status();
        if (status == null) {
            return List.of();
        }
        List<Alarm> alarms = new ArrayList<>();
        Instant limit = clock.instant().plus(WARNING_PERIOD);
        if (status.authorityValidUntil().isBefore(limit)) {
            alarms.add(alarm("", "the cluster's CA is valid only until " + status.authorityValidUntil(), ROTATE));
        }
        for (ClusterStatus.Peer peer : cluster.status().peers()) {
            ClusterCertificates.MemberCertificate certificate = status.members().get(peer.id());
            if (certificate == null) {
                continue;
            }
            String name = peer.name();
            if (!peer.up() && !certificate.isCurrent()) {
                alarms.add(alarm(name, absence(name), absenceRemedy(name)));
            } else if (certificate.validUntil().isBefore(limit)) {
                alarms.add(alarm(
                        name,
                        "the certificate of " + name + " for the cluster port is valid only until "
                                + certificate.validUntil(),
                        peer.up() ? ROTATE : absenceRemedy(name)));
            }
        }
        return alarms;
    }

    static String absence(String member) {
        return member + " is down, and its key from before the rotation of the CA is still accepted";
    }

    static String absenceRemedy(String member) {
        return "start it, and it gets a new key. If its key may have been stolen, run \"xmpp cluster remove " + member
                + "\" instead, and rotate again";
    }

    private static Alarm alarm(String about, String description, String remedy) {
        return new Alarm(CLUSTER_CERTIFICATE_NOT_RENEWED, about, "error", description, remedy);
    }
}
