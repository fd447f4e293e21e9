package org.trestle.operations.cluster;

import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.trestle.admin.capability.Capability;
import org.trestle.admin.capability.StoredSecret;
import org.trestle.auth.keys.ClusterKey;
import org.trestle.base.error.ErrorCategory;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.ClusterCertificates;
import org.trestle.cluster.api.ClusterCertificates.MemberCertificate;
import org.trestle.runtime.console.Await;
import org.trestle.runtime.console.CommandDefinition;
import org.trestle.runtime.console.Confirmation;
import org.trestle.runtime.console.OutputFields;
import org.trestle.runtime.console.OutputSchema;
import org.trestle.runtime.shell.ConsoleException;

/** The {@code xmpp cluster ca} commands, which show and replace the keys with which the members authenticate each other. */
public final class ClusterCaCommands {
    private record Member(String name, @Nullable MemberCertificate certificate) {
        boolean isCurrent() {
            return certificate != null && certificate.isCurrent();
        }

        @Override
        public String toString() {
            return certificate == null
                    ? name + ": not recorded"
                    : name + ": valid until " + certificate.validUntil().truncatedTo(ChronoUnit.SECONDS)
                            + (certificate.isCurrent() ? "" : ", from a former CA");
        }
    }

    private record Report(ClusterCertificates.Status status, List<Member> members) {}

    private static final OutputFields<Member> MEMBER =
            OutputFields.of(fields -> fields.with("node", OutputSchema.TEXT, Member::name)
                    .optional(
                            "validUntil",
                            OutputSchema.TEXT,
                            member -> member.certificate == null ? null : member.certificate.validUntil())
                    .with("current", OutputSchema.FLAG, Member::isCurrent));

    private static final OutputFields<Report> REPORT = OutputFields.of(
            fields -> fields.with("Authority", "fingerprint", OutputSchema.TEXT, report -> report.status.authority())
                    .with("Valid until", "validUntil", OutputSchema.TEXT, report -> report.status.authorityValidUntil())
                    .with("Certificates", "certificates", OutputSchema.column(MEMBER), Report::members));

    private final Cluster cluster;
    private final ClusterCertificates certificates;
    private final ClusterKey clusterKey;
    private final List<Capability<?>> capabilities;

    public ClusterCaCommands(
            Cluster cluster,
            ClusterCertificates certificates,
            ClusterKey clusterKey,
            List<Capability<?>> capabilities) {
        this.capabilities = capabilities;
        this.cluster = cluster;
        this.certificates = certificates;
        this.clusterKey = clusterKey;
    }

    public static List<CommandDefinition<ClusterCaCommands, ?>> definitions() {
        return List.of(
                CommandDefinition.readOnly(
                        "xmpp cluster ca status",
                        "",
                        "shows the cluster's certificate authority, and the certificates between the members",
                        REPORT,
                        (commands, request) -> commands.status()),
                CommandDefinition.change(
                        "xmpp cluster ca rotate",
                        "",
                        "replaces the cluster's certificate authority and the keys of all members, without downtime",
                        (commands, request) -> commands.rotate()));
    }

    private Report status() throws ConsoleException {
        ClusterCertificates.Status status = certificates.status();
        if (status == null) {
            throw new ConsoleException(
                    ErrorCategory.BUSY,
                    "this node has had no quorum since it started; \"xmpp cluster status\" shows what to do");
        }
        return new Report(status, members(status));
    }

    private List<Member> members(ClusterCertificates.Status status) {
        return cluster.status().peers().stream()
                .map(peer -> new Member(peer.name(), status.members().get(peer.id())))
                .toList();
    }

    private Confirmation rotate() throws ConsoleException {
        ClusterCertificates.Status status = Await.membership(certificates.rotate());
        // The key is replaced last, when no holder of a former certificate can read the log any more.
        Await.appliedEverywhere(cluster, clusterKey.replace());
        List<String> lines = new ArrayList<>();
        lines.add("the cluster's CA is now " + status.authority() + "; the former CA and all invitations are revoked");
        for (Member member : members(status)) {
            lines.add(
                    member.isCurrent()
                            ? member.name + " has a new key"
                            : ClusterCertificateAlarms.absence(member.name) + ": "
                                    + ClusterCertificateAlarms.absenceRemedy(member.name));
        }
        lines.add("if a disk was stolen, run \"xmpp cluster secrets replace\", because these secrets on it still work: "
                + SecretCommands.present(capabilities, cluster.tables()).stream()
                        .map(StoredSecret::name)
                        .filter(name -> !name.equals(CoreSecrets.CA) && !name.equals(CoreSecrets.CLUSTER_KEY))
                        .collect(Collectors.joining(", ")));
        return new Confirmation(lines);
    }
}
