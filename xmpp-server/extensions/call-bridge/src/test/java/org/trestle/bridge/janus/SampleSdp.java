package org.trestle.bridge.janus;

/** Session descriptions in the form that browsers send. */
final class SampleSdp {
    static final String OFFER = withPairs(1) + """
            a=rid:l send
            a=rid:m send
            a=rid:h send
            a=simulcast:send l;m;~h
            """;

    static final String OFFER_WITH_SCREEN = OFFER + """
            m=video 9 UDP/TLS/RTP/SAVPF 96
            a=mid:2
            a=rid:l send
            a=rid:m send
            a=rid:h send
            m=audio 9 UDP/TLS/RTP/SAVPF 111
            a=mid:3
            """;

    static final String CANDIDATE = "candidate:1 1 udp 2122260223 192.0.2.7 50000 typ host";

    private SampleSdp() {}

    /** Returns a description with this many pairs of an audio section and a video section. */
    static String withPairs(int pairs) {
        StringBuilder sdp = new StringBuilder("""
                v=0
                o=- 4611731400430051336 2 IN IP4 127.0.0.1
                s=-
                t=0 0
                a=ice-ufrag:abcd
                a=ice-pwd:abcdefghijklmnopqrstuvwx
                a=setup:actpass
                """).append("a=fingerprint:sha-256 AB" + ":CD".repeat(31) + "\n");
        for (int pair = 0; pair < pairs; pair++) {
            sdp.append("m=audio 9 UDP/TLS/RTP/SAVPF 111\na=mid:" + 2 * pair + "\na=rtpmap:111 opus/48000/2\n");
            sdp.append("m=video 9 UDP/TLS/RTP/SAVPF 96\na=mid:" + (2 * pair + 1) + "\na=rtpmap:96 VP8/90000\n");
        }
        return sdp.toString();
    }
}
