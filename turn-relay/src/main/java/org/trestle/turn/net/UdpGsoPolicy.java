package org.trestle.turn.net;

/**
 * Decides which datagrams of one socket may be sent with segmentation offload (UDP_SEGMENT), which passes a run of
 * equally sized datagrams to the kernel as one message.
 *
 * <p>The kernel rejects a run if its datagrams exceed the route's MTU, even though it would fragment and send them
 * individually. It also rejects every run if the network device cannot segment. After a rejection, this class stops
 * using offload for the affected sizes. It tries them again after a while, because both causes depend on the route and
 * a socket uses many routes.
 */
final class UdpGsoPolicy {
    /**
     * The number of sends after which segmentation offload is tried again for datagram sizes that the kernel has
     * rejected.
     */
    static final int BACKOFF_SENDS = 4_096;

    /** The minimum IPv6 MTU less the headers. A smaller datagram is never rejected because of its size. */
    private static final int MIN_PATH_PAYLOAD_BYTES = 1_232;

    private static final int ANY = 0xffff;

    private final int configuredMaxBytes;
    private int maxSegmentBytes;
    private int pause;

    UdpGsoPolicy(boolean enabled) {
        this.configuredMaxBytes = enabled ? ANY : 0;
        this.maxSegmentBytes = configuredMaxBytes;
    }

    /**
     * Returns the maximum size of datagrams that may be sent with segmentation offload, or 0 if it is disabled. Called
     * once each time the socket sends.
     */
    int maxSegmentBytes() {
        if (pause > 0 && --pause == 0) {
            maxSegmentBytes = configuredMaxBytes;
        }
        return maxSegmentBytes;
    }

    /**
     * Records that the kernel rejected a segmented send (UDP_SEGMENT) of datagrams of {@code size} bytes. Depending on
     * the error number, offload is suspended for that size and larger ones, or for all sizes.
     */
    void refused(int error, int size) {
        // Decide whether the datagrams were too large for the path. Kernels before 6.14 report that as EINVAL, the same
        // error as for unsupported segmentation. EINVAL therefore counts as too large only if the size could exceed a
        // path's MTU.
        boolean tooLong = error == DatagramSyscalls.EMSGSIZE
                || (error == DatagramSyscalls.EINVAL && size > MIN_PATH_PAYLOAD_BYTES);
        if (tooLong) {
            maxSegmentBytes = Math.min(maxSegmentBytes, size - 1);
            pause = BACKOFF_SENDS;
        } else if (error == DatagramSyscalls.EIO || error == DatagramSyscalls.EINVAL) {
            maxSegmentBytes = 0;
            pause = BACKOFF_SENDS;
        }
    }
}
