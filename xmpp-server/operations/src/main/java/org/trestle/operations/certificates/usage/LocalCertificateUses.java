package org.trestle.operations.certificates.usage;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Supplier;
import org.trestle.admin.certificates.NodeCertificates;
import org.trestle.feature.turn.TurnService;
import org.trestle.net.ServerIdentity;
import org.trestle.runtime.pki.CertificateProblem;

/** Lists the certificates that this node presents. Thread-safe. */
public record LocalCertificateUses(NodeCertificates node, TurnService turn) implements Supplier<List<CertificateUse>> {
    @Override
    public List<CertificateUse> get() {
        Map<String, ServerIdentity> domains = new TreeMap<>(node.domainIdentities());
        List<CertificateProblem> problems = node.problems();
        List<CertificateUse> uses = new ArrayList<>();
        uses.add(CertificateUse.of(
                "node",
                "",
                node.own(),
                problems.stream()
                        .filter(problem -> !domains.containsKey(problem.about()))
                        .toList()));
        domains.forEach((domain, identity) -> uses.add(CertificateUse.of(
                "domain",
                domain,
                identity,
                problems.stream()
                        .filter(problem -> problem.about().equals(domain))
                        .toList())));
        if (turn.status().running()) {
            uses.add(CertificateUse.of(
                    "relay", "", turn.identity().now(), turn.identity().problems()));
        }
        return uses;
    }
}
