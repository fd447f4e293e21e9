package org.trestle.operations.floating;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.trestle.admin.alarm.Alarm;
import org.trestle.cluster.api.ClusterStatus.Peer;
import org.trestle.cluster.api.NodeId;

/**
 * Judges whether each floating address leads to one node that serves, and whether another host could take it over. While a node that is
 * up has not answered, nothing is concluded from the absence of a holder or of a backup.
 *
 * @param servers the members that serve clients, including those that are down
 */
public record FloatingAddressHealth(FloatingAddresses addresses, List<Peer> servers) {
    static final String UNAVAILABLE = "floatingAddressUnavailable";
    static final String DUPLICATE = "floatingAddressDuplicate";
    static final String UNPROTECTED = "floatingAddressUnprotected";

    private static final String INSTALL =
            "install and start keepalived with the cluster's /etc/keepalived/keepalived.conf";

    /**
     * One address, for the status.
     *
     * @param holders the names of the nodes whose hosts have it
     * @param problem null if the address works and is protected
     */
    public record AddressStatus(
            String address, List<String> holders, @Nullable String problem) {
        public String text() {
            return address
                    + (holders.isEmpty() ? "" : " on " + String.join(" and ", holders))
                    + (problem == null ? "" : ": " + problem);
        }
    }

    private record Problem(String type, String text, String remedy) {}

    public List<AddressStatus> statuses() {
        return addresses.all().stream()
                .map(address -> {
                    Problem problem = problem(address);
                    List<String> holders = names(holders(address));
                    String unknown = holders.isEmpty() ? "no node that has answered has it" : null;
                    return new AddressStatus(address, holders, problem == null ? unknown : problem.text());
                })
                .toList();
    }

    /** Returns the conditions of this moment, some of which pass while an address moves. */
    List<Alarm> alarms() {
        List<Alarm> alarms = new ArrayList<>();
        for (String address : addresses.all()) {
            Problem problem = problem(address);
            if (problem != null) {
                String subject = new AddressStatus(address, names(holders(address)), problem.text()).text();
                alarms.add(alarm(problem.type(), address, "the floating address " + subject, problem.remedy()));
            }
        }
        boolean isMeantForAll =
                !addresses.oneForEach(servers.stream().map(Peer::id).toList()).isEmpty();
        for (Peer idle : isMeantForAll ? where(host -> !host.canTakeOver()) : List.<Peer>of()) {
            alarms.add(alarm(
                    UNPROTECTED,
                    idle.name(),
                    "the machine of " + idle.name() + " runs no keepalived, so it cannot take over a floating address",
                    INSTALL + " there"));
        }
        return alarms;
    }

    private static Alarm alarm(String type, String about, String description, String remedy) {
        return new Alarm(type, about, "serviceUnavailable", description, remedy);
    }

    private @Nullable Problem problem(String address) {
        List<Peer> holders = holders(address);
        if (holders.size() > 1) {
            return new Problem(
                    DUPLICATE,
                    "several machines have it, so its connections break",
                    "let the firewalls accept VRRP (IP protocol 112) between the nodes, and compare the router IDs in"
                            + " their keepalived.conf");
        }
        if (holders.isEmpty()) {
            return haveAllAnswered()
                    ? new Problem(
                            UNAVAILABLE,
                            "no running node has it",
                            INSTALL
                                    + " on each node, and check that no other cluster uses its router IDs; if the address"
                                    + " is no longer used, run \"xmpp cluster forget-address " + address + "\"")
                    : null;
        }
        Peer holder = holders.get(0);
        if (!where(HostReport::serves).contains(holder)) {
            return new Problem(
                    UNAVAILABLE,
                    "that node accepts no clients",
                    "\"trestle node status\" there shows why; check that keepalived runs on all nodes, and moves the address");
        }
        return lacksBackup(holder.id())
                ? new Problem(UNPROTECTED, "no other machine can take it over", INSTALL + " on the other nodes")
                : null;
    }

    /** Returns whether a node that serves could take over an address that is unavailable. */
    boolean hasServingBackup() {
        return !where(host -> host.serves() && host.canTakeOver()).isEmpty();
    }

    /** Returns why a drain of this node would leave its addresses without a node that serves, or null if they can move. */
    public @Nullable String objectionToDrain(NodeId node) {
        boolean canMove = !except(node, where(host -> host.serves() && host.canTakeOver()))
                .isEmpty();
        if (canMove || servers.size() <= 1 || addresses.of(node).isEmpty()) {
            return null;
        }
        return lacksBackup(node)
                ? stranded(node) + "no other node's machine runs keepalived: " + INSTALL + " there"
                : stranded(node) + "no other node with keepalived accepts clients: wait until one does";
    }

    /** Like {@link #objectionToDrain}, for a restart that still waits for its turn, and so for the other nodes' return. */
    public @Nullable String objectionToRestart(NodeId node) {
        return servers.stream().allMatch(Peer::up) && lacksBackup(node) ? objectionToDrain(node) : null;
    }

    /** Returns whether it is certain that no other running node's host can take over addresses. */
    public boolean lacksBackup(NodeId node) {
        return servers.size() > 1
                && haveAllAnswered()
                && except(node, where(HostReport::canTakeOver)).isEmpty();
    }

    private String stranded(NodeId node) {
        List<String> own = addresses.of(node);
        return "the floating address" + (own.size() == 1 ? " " : "es ") + String.join(", ", own)
                + " would stay on this machine and refuse clients, because ";
    }

    private boolean haveAllAnswered() {
        return servers.stream().allMatch(peer -> !peer.up() || addresses.hosts().containsKey(peer.id()));
    }

    private List<Peer> holders(String address) {
        return where(host -> host.floating().contains(address));
    }

    private List<Peer> where(Predicate<HostReport> condition) {
        return servers.stream()
                .filter(peer -> {
                    HostReport host = addresses.hosts().get(peer.id());
                    return host != null && condition.test(host);
                })
                .toList();
    }

    private static List<Peer> except(NodeId node, List<Peer> peers) {
        return peers.stream().filter(peer -> !peer.id().equals(node)).toList();
    }

    private static List<String> names(List<Peer> peers) {
        return peers.stream().map(Peer::name).toList();
    }
}
