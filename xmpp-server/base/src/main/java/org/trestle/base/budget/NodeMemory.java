package org.trestle.base.budget;

import com.sun.management.HotSpotDiagnosticMXBean;
import java.lang.management.ManagementFactory;

/** Derives limits from the memory that the JVM may use. */
public final class NodeMemory {
    private static final long HEAP_BYTES = Runtime.getRuntime().maxMemory();
    private static final long DIRECT_BYTES = directBytes();

    private NodeMemory() {}

    /** Returns a percentage of the maximum heap size, in bytes. */
    public static long heapPercent(int percent) {
        return HEAP_BYTES / 100 * percent;
    }

    /** Returns a percentage of the maximum direct memory, in bytes. */
    public static long directPercent(int percent) {
        return DIRECT_BYTES / 100 * percent;
    }

    /** The JVM allows as much direct memory as heap unless {@code -XX:MaxDirectMemorySize} is set. */
    private static long directBytes() {
        HotSpotDiagnosticMXBean jvm = ManagementFactory.getPlatformMXBean(HotSpotDiagnosticMXBean.class);
        long configured = jvm == null
                ? 0
                : Long.parseLong(jvm.getVMOption("MaxDirectMemorySize").getValue());
        return configured > 0 ? configured : HEAP_BYTES;
    }
}
