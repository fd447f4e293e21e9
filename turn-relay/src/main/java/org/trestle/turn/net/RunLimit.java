package org.trestle.turn.net;

/**
 * Decides which datagrams of one socket may be sent with segmentation offload (UDP_SEGMENT). The kernel rejects a run
 * whose datagrams exceed the route's MTU, although it would fragment and send each of them individually. It also
 * rejects all runs if the device cannot segment them. Both conditions depend on the route, and a socket uses many
 * routes, so a rejected size is retried after a while.
 */
final class RunLimit {
    /** The number of sends after which a rejection is forgotten. */
    static final int PAUSE = 4_096;

    /** The minimum IPv6 MTU less the headers. A smaller datagram is never rejected because of its size. */
    private static final int FITS = 1_232;

    private static final int ANY = 0xffff;

    private final int most;
    private int longest;
    private int pause;

    RunLimit(boolean wanted) {
        this.most = wanted ? ANY : 0;
        this.longest = most;
    }

    /**
     * Returns the maximum size of the datagrams in a run, or 0 if segmentation is disabled. Called once each time the
     * socket sends.
     */
    int longest() {
        if (pause > 0 && --pause == 0) {
            longest = most;
        }
        return longest;
    }

    /** Records that the kernel rejected a run of datagrams of {@code size} bytes. */
    void refused(int error, int size) {
        // Kernels before 6.14 return EINVAL both for an oversized datagram and for unsupported segmentation.
        boolean tooLong = error == DatagramCalls.EMSGSIZE || (error == DatagramCalls.EINVAL && size > FITS);
        if (tooLong) {
            longest = Math.min(longest, size - 1);
            pause = PAUSE;
        } else if (error == DatagramCalls.EIO || error == DatagramCalls.EINVAL) {
            longest = 0;
            pause = PAUSE;
        }
    }
}
