package org.trestle.runtime.relay;

import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.trestle.runtime.ports.PortCheck;
import org.trestle.runtime.shell.ConsoleException;

/** Checks the ports of a relay before it starts or moves. */
public final class RelayPortCheck {
    private RelayPortCheck() {}

    /**
     * Checks that all ports are free. The exception names the process that holds a port.
     *
     * @param runningPlan the plan of the running relay, whose ports are excluded; null if none is running
     */
    static void check(RelayAddressPlan plan, @Nullable RelayAddressPlan runningPlan) throws ConsoleException {
        List<PortCheck.Port> ports = ports(plan);
        if (runningPlan != null) {
            ports.removeAll(ports(runningPlan));
        }
        PortCheck.check(ports);
        PortCheck.checkDatagrams(ports);
    }

    /** Returns the ports on which a relay with this plan listens. */
    public static List<PortCheck.Port> ports(RelayAddressPlan plan) {
        List<PortCheck.Port> ports = new ArrayList<>();
        for (InetAddress address : plan.listen()) {
            ports.add(new PortCheck.Port("TURN", address, plan.port(), "trestle.turn.port"));
            if (plan.tlsPort() != 0 && plan.tlsPort() != plan.port()) {
                ports.add(new PortCheck.Port("TURN over TLS", address, plan.tlsPort(), "trestle.turn.tls-port"));
            }
        }
        return ports;
    }
}
