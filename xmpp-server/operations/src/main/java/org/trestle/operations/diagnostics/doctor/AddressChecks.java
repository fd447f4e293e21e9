package org.trestle.operations.diagnostics.doctor;

import io.netty.util.NetUtil;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.trestle.admin.alarm.Alarm;
import org.trestle.admin.alarm.AlarmTracker;
import org.trestle.base.text.NameLists;
import org.trestle.runtime.config.NodeConfig;
import org.trestle.runtime.console.DiagnosticFinding;
import org.trestle.runtime.console.DiagnosticFinding.Layer;
import org.trestle.runtime.console.HealthCheckCategory;
import org.trestle.runtime.console.ServiceState;
import org.trestle.runtime.console.Subsystem;
import org.trestle.runtime.network.AdvertisedAddress;
import org.trestle.runtime.network.HostAddress;
import org.trestle.runtime.network.HostNetwork;
import org.trestle.runtime.relay.RelayAddressPlan;

/**
 * Shows which addresses the node and its relay have chosen and why, and raises an alarm for those that are unusable.
 *
 * @param relay supplies the addresses of the running relay, or null
 * @param relayProblems supplies why the relay does not use some of its addresses
 * @param xmppProblems supplies the same for XMPP
 */
public record AddressChecks(
        NodeConfig.Identity node,
        Supplier<HostNetwork> network,
        Supplier<@Nullable RelayAddressPlan> relay,
        Supplier<List<String>> relayProblems,
        Supplier<List<String>> xmppProblems)
        implements Subsystem, AlarmTracker.Source {
    public static final String ADDRESS_UNUSABLE = "addressUnusable";

    private static final int MAX_LISTED_ADDRESSES = 8;

    @Override
    public String name() {
        return "addresses";
    }

    @Override
    public List<ServiceState> services() {
        AdvertisedAddress.Choice choice = node.address().choice();
        return List.of(
                new ServiceState("advertised address", choice.usable() ? null : choice.reason()),
                ServiceState.of("XMPP addresses", xmppProblems.get()));
    }

    @Override
    public Set<HealthCheckCategory> diagnosedFunctions() {
        return Set.of();
    }

    @Override
    public List<DiagnosticFinding> findings() {
        HostNetwork host = network.get();
        AdvertisedAddress.Choice choice = node.address().choice();
        List<DiagnosticFinding> findings = new ArrayList<>(problems());
        if (choice.usable()) {
            InetAddress address = choice.address();
            findings.add(chosen("this node advertises " + (address == null ? choice.host() : describe(address, host))
                    + ", because " + choice.reason()));
        }
        List<String> others = host.alternativesTo(choice.address());
        if (node.address().isAutomatic() && !others.isEmpty()) {
            findings.add(chosen("not chosen: " + NameLists.abbreviate(others, MAX_LISTED_ADDRESSES)));
        }
        RelayAddressPlan plan = relay.get();
        if (plan != null) {
            InetAddress outer = plan.publicAddress();
            findings.add(chosen("the relay is offered at "
                    + (outer == null ? "" : NetUtil.toAddressString(outer) + ", the public address of ")
                    + describe(plan.localAddress(), host)));
        }
        return findings;
    }

    private static DiagnosticFinding chosen(String description) {
        return DiagnosticFinding.verified(Layer.ADDRESS, Set.of(), description);
    }

    private static String describe(InetAddress address, HostNetwork host) {
        return host.find(address).map(HostAddress::toString).orElse(NetUtil.toAddressString(address));
    }

    private List<DiagnosticFinding> problems() {
        List<DiagnosticFinding> problems = new ArrayList<>();
        AdvertisedAddress.Choice choice = node.address().choice();
        if (!choice.usable()) {
            problems.add(
                    warning(
                            "other hosts cannot reach this node at " + choice.host() + ": " + choice.reason(),
                            "check the host's network, or set trestle.node.address; the node uses an address as soon as it appears"));
        }
        relayProblems
                .get()
                .forEach(
                        problem -> problems.add(
                                warning(
                                        "the relay runs, but " + problem,
                                        "fix the cause, or choose other addresses with \"turn listen\" or \"turn public-ip\"; the relay retries by itself")));
        xmppProblems
                .get()
                .forEach(problem -> problems.add(warning(
                        "XMPP runs, but " + problem,
                        "check the host's network, or choose other addresses with \"xmpp listen\"")));
        return problems;
    }

    private static DiagnosticFinding warning(String description, String remedy) {
        return new DiagnosticFinding(Layer.ADDRESS, Set.of(), description, remedy);
    }

    @Override
    public List<Alarm> now() {
        return problems().stream()
                .limit(1)
                .map(problem -> new Alarm(
                        ADDRESS_UNUSABLE,
                        node.name(),
                        "serviceUnavailable",
                        node.name() + ": " + problem.description(),
                        problem.remedy()))
                .toList();
    }
}
