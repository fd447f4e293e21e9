package org.trestle.operations.cluster;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.trestle.cluster.api.ClusterStatus;
import org.trestle.runtime.console.ProductionAdvice;

/** Checks that the cluster has an odd number of voters on separate machines. Two voters are a warning instead. */
final class MembershipAdvice {
    private MembershipAdvice() {}

    static List<ProductionAdvice> of(ClusterStatus status) {
        List<ProductionAdvice> advice = new ArrayList<>();
        long voters = status.voters();
        if (voters == 1) {
            advice.add(new ProductionAdvice(
                    "this node is the only one, so its failure stops the service",
                    "add two nodes: \"xmpp cluster invite\" prints the command to run on each"));
        } else if (voters > 2 && voters % 2 == 0) {
            advice.add(new ProductionAdvice(
                    voters + " voting nodes tolerate no more failures than " + (voters - 1),
                    "add a node with \"xmpp cluster invite\", or remove one with \"xmpp cluster remove <node>\""));
        }
        Map<String, List<String>> namesByHost = new LinkedHashMap<>();
        status.peers()
                .forEach(peer -> namesByHost
                        .computeIfAbsent(peer.cluster().host(), first -> new ArrayList<>())
                        .add(peer.name()));
        namesByHost.forEach((host, names) -> {
            if (names.size() > 1) {
                advice.add(new ProductionAdvice(
                        String.join(", ", names) + " share the address " + host + ", so they fail together",
                        "run each node on its own machine"));
            }
        });
        return advice;
    }
}
