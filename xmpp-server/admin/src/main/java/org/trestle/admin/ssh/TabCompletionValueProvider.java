package org.trestle.admin.ssh;

import java.util.List;
import org.trestle.admin.settings.ClusterWideSettingsStore;
import org.trestle.auth.accounts.Operator;
import org.trestle.auth.accounts.OperatorAccountStore;
import org.trestle.auth.callbridge.CallBridge;
import org.trestle.auth.callbridge.CallBridges;
import org.trestle.auth.callbridge.Gateway;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.ClusterStatus.Peer;
import org.trestle.runtime.console.CompletionSuggester;
import org.trestle.runtime.console.ConsoleCommand;
import org.trestle.runtime.console.Usage;
import org.trestle.runtime.pki.PkiDirectory;
import org.trestle.runtime.pki.PkiException;

/**
 * Supplies argument values for tab completion. It uses only this node's local data, so it never waits for another node.
 */
public record TabCompletionValueProvider(
        Cluster cluster,
        OperatorAccountStore operators,
        CallBridges callBridges,
        ClusterWideSettingsStore settings,
        PkiDirectory files)
        implements CompletionSuggester.Values {

    @Override
    public List<String> of(ConsoleCommand<?> command, Usage.Parameter parameter) {
        if (parameter.type() == Usage.Type.FILE) {
            return uploaded();
        }
        return switch (parameter.name()) {
            case "node", "from-node", "to-node" ->
                cluster.status().peers().stream().map(Peer::name).toList();
            case "domain" -> settings.domainNames();
            case "name" ->
                command.words().endsWith(" add") && !command.words().equals("user key add")
                        ? List.of()
                        : names(command);
            default -> List.of();
        };
    }

    private List<String> names(ConsoleCommand<?> command) {
        if (command.words().startsWith("user ")) {
            return operators.list().stream().map(Operator::name).toList();
        }
        if (command.words().equals("xmpp component convert")) {
            return callBridges.componentNames();
        }
        if (command.words().startsWith("xmpp component ")) {
            return callBridges.gateways().list().stream().map(Gateway::name).toList();
        }
        return command.words().contains(" callbridge")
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
