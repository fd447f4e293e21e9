package org.trestle.feature.calls.admin;

import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import org.trestle.admin.capability.HostedCalls;
import org.trestle.admin.capability.NodeHooks;
import org.trestle.admin.capability.SiteDrainStep;
import org.trestle.feature.calls.live.AvailableCallBridge;
import org.trestle.feature.calls.live.LiveCallStore;

/** Tells the drains of call bridges and of sites which calls of spaces they must wait for. */
public final class CallDrainSteps {
    private CallDrainSteps() {}

    public static void install(NodeHooks hooks, LiveCallStore calls) {
        hooks.parts()
                .provide(
                        HostedCalls.class,
                        new HostedCalls(
                                bridge -> calls.hosts().available(bridge) != null,
                                () -> calls.list().stream()
                                        .map(call -> new HostedCalls.Call(
                                                call.id(),
                                                call.bridge(),
                                                call.members().size()))
                                        .toList()));
        hooks.addSiteDrainStep(site -> new SiteDrainStep.Remaining(0, countCalls(calls, site), 0, List.of()));
    }

    private static int countCalls(LiveCallStore calls, String site) {
        Set<String> bridges = calls.hosts().available().stream()
                .filter(bridge -> bridge.site().equals(site))
                .map(AvailableCallBridge::domain)
                .collect(Collectors.toSet());
        return (int) calls.list().stream()
                .filter(call -> bridges.contains(call.bridge()))
                .count();
    }
}
