package org.trestle.runtime.relay;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.sun.management.HotSpotDiagnosticMXBean;
import java.lang.management.ManagementFactory;
import org.junit.jupiter.api.Test;

final class RelayHeapLimitTest {

    @Test
    void heapSizeFollowsFromTheLimits() {
        assertEquals(615, RelayHeapLimit.wanted(6_000, 20_000) >> 20, "MiB with the limits of a new node");
        assertEquals(1_349, RelayHeapLimit.wanted(100_000, 20_000) >> 20);
    }

    @Test
    void softMaxHeapSizeIsWritable() {
        var machine = ManagementFactory.getPlatformMXBean(HotSpotDiagnosticMXBean.class);
        assertTrue(machine.getVMOption("SoftMaxHeapSize").isWriteable());
    }
}
