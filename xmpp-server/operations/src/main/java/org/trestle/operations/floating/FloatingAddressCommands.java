package org.trestle.operations.floating;

import io.netty.util.NetUtil;
import java.net.InetAddress;
import java.util.List;
import org.trestle.base.error.ErrorCategory;
import org.trestle.cluster.api.Cluster;
import org.trestle.cluster.api.ClusterStatus.Peer;
import org.trestle.runtime.console.Await;
import org.trestle.runtime.console.CommandDefinition;
import org.trestle.runtime.console.Confirmation;
import org.trestle.runtime.console.ConsoleRequest;
import org.trestle.runtime.ports.FloatingAddressStore;
import org.trestle.runtime.shell.ConsoleException;

/** The command that retires a floating address, whose absence would otherwise remain an alarm. */
final class FloatingAddressCommands {
    private final Cluster cluster;
    private final FloatingAddressMonitor monitor;

    FloatingAddressCommands(Cluster cluster, FloatingAddressMonitor monitor) {
        this.cluster = cluster;
        this.monitor = monitor;
    }

    static List<CommandDefinition<FloatingAddressCommands, ?>> definitions() {
        return List.of(CommandDefinition.change(
                "xmpp cluster forget-address",
                "<address>",
                "forgets a floating address that you have removed from keepalived, which ends its alarm",
                FloatingAddressCommands::forget));
    }

    private Confirmation forget(ConsoleRequest request) throws ConsoleException {
        InetAddress parsed = NetUtil.createInetAddressFromIpAddressString(request.argument(0));
        String address = parsed == null ? request.argument(0) : NetUtil.toAddressString(parsed);
        FloatingAddresses addresses = Await.withoutTimeout(monitor.query());
        for (Peer peer : cluster.status().servers()) {
            if (addresses.of(peer.id()).contains(address)) {
                throw new ConsoleException(
                        ErrorCategory.CONFLICT,
                        peer.name() + " still has " + address
                                + "; first remove it from keepalived.conf on all nodes; nothing was changed");
            }
        }
        if (!addresses.recorded().contains(address)) {
            throw new ConsoleException(
                    ErrorCategory.MISSING,
                    "the cluster has no floating address " + address + "; \"xmpp cluster status\" lists them");
        }
        cluster.status().servers().stream()
                .filter(peer -> !addresses.hosts().containsKey(peer.id()))
                .forEach(peer -> request.progress("WARNING: " + peer.name() + " did not answer; if it still has "
                        + address + ", the cluster will record the address again"));
        Await.appliedEverywhere(cluster, new FloatingAddressStore(cluster.tables()).remove(address));
        return Confirmation.of(
                "the cluster has forgotten " + address,
                "publish the records of \"trestle dns expected\", and correct the call bridges that use the address");
    }
}
