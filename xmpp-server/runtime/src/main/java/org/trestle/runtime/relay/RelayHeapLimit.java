package org.trestle.runtime.relay;

import com.sun.management.HotSpotDiagnosticMXBean;
import com.sun.management.VMOption;
import java.lang.management.ManagementFactory;
import org.trestle.base.budget.LimitedResource;
import org.trestle.base.budget.NodeMemory;
import org.trestle.turn.net.NetLimits;

/**
 * Sets a soft heap limit, derived from the relay's allocation and connection limits. Without it, the garbage from
 * unauthenticated traffic would fill the whole heap, by default a quarter of the host's memory, before being collected.
 * Shenandoah and ZGC honor the limit; other collectors ignore it.
 */
public final class RelayHeapLimit {
    public static final LimitedResource TURN_BUFFERS =
            LimitedResource.bytes("turn-buffers", "the buffers of TURN connections", LimitedResource.HOSTILE_PEERS);

    private static final String OPTION = "SoftMaxHeapSize";

    /** The heap that an idle relay needs, plus enough room for garbage to keep collection cheap. */
    private static final long BASE_BYTES = 256L << 20;

    private static final long BYTES_PER_ALLOCATION = 8 << 10;
    private static final long BYTES_PER_CONNECTION = 16 << 10;

    private static final long HEAP_BYTES_PER_CONNECTION = 64 << 10;
    private static final long HEAP_BYTES_PER_UNAUTHENTICATED = 256 << 10;

    private RelayHeapLimit() {}

    /** Returns the configured limits, reduced to what the memory of this process allows. */
    static NetLimits limits(TurnConfig config) {
        return limits(config.limits(), NodeMemory.heapPercent(100));
    }

    /** One address gets at most half of the connections for which the heap has room. */
    static NetLimits limits(TurnConfig.Limits configured, long heap) {
        long room = heap / HEAP_BYTES_PER_CONNECTION;
        return NetLimits.DEFAULTS
                .withConnections((int) Math.min(configured.connections(), room), (int)
                        Math.min(configured.connectionsPerAddress(), room / 2))
                .withMemory(
                        (int) (heap / HEAP_BYTES_PER_UNAUTHENTICATED),
                        TURN_BUFFERS.configuredOr(NodeMemory.directPercent(5)));
    }

    /** Returns the heap size in bytes that should suffice for a relay with these limits. */
    static long wanted(int allocations, int connections) {
        return BASE_BYTES + BYTES_PER_ALLOCATION * allocations + BYTES_PER_CONNECTION * connections;
    }

    /** Sets the soft limit, unless the operator has set one or the maximum heap is already smaller. */
    public static void apply(TurnConfig config) {
        long wanted = wanted(config.quotas().allocations(), config.limits().connections());
        HotSpotDiagnosticMXBean diagnostics = ManagementFactory.getPlatformMXBean(HotSpotDiagnosticMXBean.class);
        if (diagnostics == null || wanted >= Runtime.getRuntime().maxMemory()) {
            return;
        }
        VMOption now = diagnostics.getVMOption(OPTION);
        if (now.isWriteable() && now.getOrigin() != VMOption.Origin.VM_CREATION) {
            diagnostics.setVMOption(OPTION, Long.toString(wanted));
        }
    }
}
