package org.trestle.turn.net;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Test;

final class UdpGsoPolicyTest {
    private final UdpGsoPolicy limit = new UdpGsoPolicy(true);

    /** Kernels before 6.14 report EINVAL, later ones EMSGSIZE. */
    @Test
    void oversizedSegmentsDoNotDisableSmallerOnes() {
        for (int error : new int[] {DatagramSyscalls.EINVAL, DatagramSyscalls.EMSGSIZE}) {
            limit.refused(error, 1473);
            assertEquals(1472, limit.maxSegmentBytes());
            limit.refused(error, 1400);
            assertEquals(1399, limit.maxSegmentBytes());
            assertEquals(1399, after(UdpGsoPolicy.BACKOFF_SENDS - 2));
            assertTrue(after(1) > 9000, "the route's MTU may have grown");
        }
    }

    @Test
    void segmentationIsRetriedAfterADeviceRejectsIt() {
        for (int error : new int[] {DatagramSyscalls.EIO, DatagramSyscalls.EINVAL}) {
            limit.refused(error, 200);
            assertEquals(0, after(UdpGsoPolicy.BACKOFF_SENDS - 1));
            assertTrue(after(1) > 9000);
        }
    }

    @Test
    void unrelatedErrorsChangeNothing() {
        limit.refused(-111, 200);
        assertTrue(limit.maxSegmentBytes() > 9000, "a refused connection");
        UdpGsoPolicy none = new UdpGsoPolicy(false);
        none.refused(DatagramSyscalls.EINVAL, 1473);
        assertEquals(0, none.maxSegmentBytes());
    }

    private int after(int times) {
        int longest = 0;
        for (int i = 0; i < times; i++) {
            longest = limit.maxSegmentBytes();
        }
        return longest;
    }
}
