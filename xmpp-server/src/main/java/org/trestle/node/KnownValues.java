package org.trestle.node;

import java.util.List;
import org.trestle.auth.accounts.Operator;
import org.trestle.auth.accounts.Operators;
import org.trestle.auth.callbridge.CallBridge;
import org.trestle.auth.callbridge.CallBridges;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.ClusterStatus.Peer;
import org.trestle.node.console.Suggestions;
import org.trestle.node.console.Usage;
import org.trestle.node.console.Verb;
import org.trestle.node.pki.FileArea;
import org.trestle.node.pki.PkiException;
import org.trestle.node.settings.SharedSettings;

/** Supplies argument values for tab completion, from what this node knows without waiting. */
record KnownValues(
        Cluster cluster, Operators operators, CallBridges callBridges, SharedSettings settings, FileArea files)
        implements Suggestions.Values {

    @Override
    public List<String> of(Verb<?> verb, Usage.Parameter parameter) {
        if (parameter.type() == Usage.Type.FILE) {
            return uploaded();
        }
        return switch (parameter.name()) {
            case "node", "from-node", "to-node" ->
                cluster.status().peers().stream().map(Peer::name).toList();
            case "domain" -> settings.domainNames();
            case "name" ->
                verb.words().endsWith(" add") && !verb.words().equals("user key add") ? List.of() : names(verb);
            default -> List.of();
        };
    }

    private List<String> names(Verb<?> verb) {
        if (verb.words().startsWith("user ")) {
            return operators.list().stream().map(Operator::name).toList();
        }
        return verb.words().contains(" callbridge")
                ? callBridges.list().stream().map(CallBridge::name).toList()
                : List.of();
    }

    private List<String> uploaded() {
        try {
            return files.list();
        } catch (PkiException unreadable) {
            return List.of();
        }
    }
}
