package org.trestle.operations.cluster;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.trestle.base.address.NodeAddress;
import org.trestle.base.error.ErrorCategory;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.ClusterStatus;
import org.trestle.cluster.api.ClusterStatus.Peer;
import org.trestle.cluster.api.HistoryFork;
import org.trestle.cluster.api.MachineRecovery;
import org.trestle.cluster.api.NodeId;
import org.trestle.runtime.console.Await;
import org.trestle.runtime.console.CommandDefinition;
import org.trestle.runtime.console.Confirmation;
import org.trestle.runtime.console.ConsoleRequest;
import org.trestle.runtime.console.DataLossGuard;
import org.trestle.runtime.shell.ConsoleException;

/** The {@code xmpp cluster} commands for machines that were restored from snapshots, or that have all moved. */
public final class MachineCommands {
    /** Makes this node advertise an address, or explains why it cannot. */
    @FunctionalInterface
    public interface OwnAddress {
        void adopt(NodeAddress address) throws ConsoleException;
    }

    private final Cluster cluster;
    private final MachineRecovery recovery;
    private final OwnAddress ownAddress;

    public MachineCommands(Cluster cluster, MachineRecovery recovery, OwnAddress ownAddress) {
        this.cluster = cluster;
        this.recovery = recovery;
        this.ownAddress = ownAddress;
    }

    public static List<CommandDefinition<MachineCommands, ?>> definitions() {
        return List.of(
                CommandDefinition.change(
                        "xmpp cluster keep-history",
                        "[--force]",
                        "if the cluster has two histories, shows what keeping this node's discards; --force: keeps it",
                        MachineCommands::keepHistory),
                CommandDefinition.change(
                        "xmpp cluster relocate",
                        "<address>…",
                        "tells this node the members' addresses, each as NAME=ADDRESS, after all of them have changed",
                        MachineCommands::relocate));
    }

    private Confirmation keepHistory(ConsoleRequest request) throws ConsoleException {
        HistoryFork fork = cluster.status().fork();
        if (fork == null) {
            throw new ConsoleException(
                    ErrorCategory.CONFLICT, "this node knows only one history, so there is nothing to choose");
        }
        boolean interrupts = !cluster.serving() || fork.cause() == HistoryFork.Cause.TAKEOVERS;
        if (!request.has(DataLossGuard.FORCE)) {
            throw new ConsoleException(
                    ErrorCategory.CONFLICT,
                    "this would discard the other history, with all its accounts, messages and files: "
                            + fork.describe(fork.other()) + (interrupts ? ". Its clients would log in again" : "")
                            + ". Nothing was changed; take a backup there if you need one, and repeat the command with "
                            + "--force");
        }
        Await.membership(recovery.keepHistory(request::progress));
        return Confirmation.of(
                "the cluster continues with this node's history, on "
                        + names(cluster.status().peers()),
                "the nodes that have rejoined keep their old log in the directory cluster.superseded, and their old "
                        + "store for seven days");
    }

    private Confirmation relocate(ConsoleRequest request) throws ConsoleException {
        ClusterStatus status = cluster.status();
        Map<NodeId, NodeAddress> addresses = addresses(request.arguments(), status.peers());
        NodeAddress own = addresses.get(status.self());
        if (own != null) {
            ownAddress.adopt(own);
        }
        Set<NodeId> answering = Await.membership(recovery.relocate(addresses));
        List<String> lines = new ArrayList<>();
        for (Peer peer : status.peers()) {
            NodeAddress address = addresses.get(peer.id());
            if (address != null) {
                String state = peer.id().equals(status.self())
                        ? "this node"
                        : answering.contains(peer.id()) ? "answers" : "does not answer yet";
                lines.add(peer.name() + " at " + address + ": " + state);
            }
        }
        lines.add("run the same command on every member; \"xmpp cluster status\" then shows a leader");
        return new Confirmation(lines);
    }

    private static Map<NodeId, NodeAddress> addresses(List<String> arguments, List<Peer> peers)
            throws ConsoleException {
        Map<NodeId, NodeAddress> addresses = new LinkedHashMap<>();
        for (String argument : arguments) {
            int separator = argument.lastIndexOf('=');
            if (separator <= 0) {
                throw new ConsoleException("expected a node's name and its new address, such as "
                        + peers.get(0).name() + "=10.0.0.11, not \"" + argument + "\"; nothing was changed");
            }
            Peer peer = ClusterCommands.peer(peers, argument.substring(0, separator));
            NodeAddress address = ClusterCommands.address(
                    argument.substring(separator + 1), peer.cluster().port(), "relocate NAME=ADDRESS…");
            if (addresses.put(peer.id(), address) != null
                    || new HashSet<>(addresses.values()).size() < addresses.size()) {
                throw new ConsoleException(
                        "\"" + argument + "\" repeats a node or an address of the list; nothing was changed");
            }
        }
        return addresses;
    }

    private static String names(List<Peer> peers) {
        return peers.stream().map(Peer::name).collect(Collectors.joining(", "));
    }
}
