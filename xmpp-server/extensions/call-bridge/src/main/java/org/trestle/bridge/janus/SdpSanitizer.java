package org.trestle.bridge.janus;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Checks what a browser sends before Janus parses it. A session description (RFC 8866) is rebuilt from the lines that Janus
 * needs, each checked against its grammar; all other attributes are dropped, including candidates.
 */
final class SdpSanitizer {
    static final int MAX_OFFER_CHARS = 32 << 10;
    static final int MAX_ANSWER_CHARS = 120 << 10;

    private static final int MAX_LINE_CHARS = 1024;
    private static final int MAX_SECTION_LINES = 300;
    private static final int MAX_SIMULCAST_LAYERS = 3;
    private static final int MIN_CANDIDATE_PORT = 1024;
    private static final Pattern LINE = Pattern.compile("[a-z]=[ -~]*");
    private static final Pattern ORIGIN = Pattern.compile("o=\\S{1,64} (\\d{1,19} \\d{1,19}) IN IP[46] \\S{1,64}");
    private static final Pattern MEDIA =
            Pattern.compile("m=(audio|video) (\\d{1,5}) (UDP/TLS/RTP/SAVPF(?: \\d{1,3}){1,64})");
    private static final Pattern CANDIDATE = Pattern.compile(
            "(candidate:[A-Za-z0-9+/]{1,32} \\d{1,3} ([A-Za-z]{3}) \\d{1,10} ([A-Za-z0-9.:-]{1,100}) (\\d{1,5})"
                    + " typ (host|srflx|prflx|relay))(?: [ -~]{0,300})?");
    private static final Pattern UNICAST_IPV4 =
            Pattern.compile("(?:22[0-3]|2[01]\\d|1\\d\\d|[1-9]\\d?)(?:\\.(?:25[0-5]|2[0-4]\\d|1\\d\\d|[1-9]?\\d)){3}");
    private static final Set<String> FLAGS =
            Set.of("sendrecv", "sendonly", "recvonly", "inactive", "rtcp-mux", "rtcp-rsize");
    private static final Map<String, Pattern> ATTRIBUTES = Map.ofEntries(
            rule("group", "BUNDLE(?: \\w{1,16}){1,200}"),
            rule("ice-ufrag", "[A-Za-z0-9+/]{4,256}"),
            rule("ice-pwd", "[A-Za-z0-9+/]{22,256}"),
            rule("ice-options", "[\\w +/-]{1,64}"),
            rule("fingerprint", "sha-256 \\p{XDigit}{2}(?::\\p{XDigit}{2}){31}"),
            rule("setup", "actpass|active|passive"),
            rule("mid", "\\w{1,16}"),
            rule("extmap", "\\d{1,3}(?:/[a-z]{8})? [!-~]{1,128}"),
            rule("rtpmap", "\\d{1,3} [\\w.-]{1,32}/\\d{1,6}(?:/\\d)?"),
            rule("rtcp-fb", "(?:\\d{1,3}|\\*) [\\w -]{1,32}"),
            rule("fmtp", "\\d{1,3} [\\w =;,/+.-]{1,256}"),
            rule("rid", "[A-Za-z0-9]{1,8} send"),
            rule("simulcast", "send ~?[A-Za-z0-9]{1,8}(?:;~?[A-Za-z0-9]{1,8}){0,2}"),
            rule("ssrc", "\\d{1,10} [!-~][ -~]{0,160}"),
            rule("ssrc-group", "(?:FID|SIM)(?: \\d{1,10}){1,3}"));

    private static final Pattern OPUS = Pattern.compile("a=rtpmap:(\\d+) opus/48000/2");

    /** Thrown for invalid SDP. The message describes the defect without quoting the input. */
    static final class MalformedSdpException extends Exception {
        private static final long serialVersionUID = 1L;

        MalformedSdpException(String reason) {
            super(reason, null, false, false);
        }
    }

    private SdpSanitizer() {}

    private static Map.Entry<String, Pattern> rule(String attribute, String value) {
        return Map.entry(attribute, Pattern.compile(value));
    }

    /**
     * Validates and sanitizes the SDP offer with which a browser publishes its media. The offer must have one section
     * for each {@link FeedSource}, but may omit the two of the screen.
     */
    static String offer(String sdp) throws MalformedSdpException {
        List<String> lines = rebuild(sdp, MAX_OFFER_CHARS, true);
        require(
                outline(lines).equals(offerOutline(false)) || outline(lines).equals(offerOutline(true)),
                "an offer needs an audio section with mid 0 and a video section with mid 1, and may add a video"
                        + " section with mid 2 and an audio section with mid 3");
        for (String section : join(lines).split("\r\nm=")) {
            require(
                    count(section.lines().toList(), "a=rid:") <= MAX_SIMULCAST_LAYERS,
                    "it has more than three simulcast layers");
        }
        return join(lines);
    }

    /** Returns whether a sanitized offer has the sections of a screen. */
    static boolean offersScreen(String offer) {
        return outline(offer.lines().toList()).equals(offerOutline(true));
    }

    private static List<String> offerOutline(boolean withScreen) {
        return Stream.of(FeedSource.values())
                .filter(source -> withScreen || !source.belongsToScreen())
                .flatMap(source -> Stream.of("m=" + source.media(), "a=mid:" + source.mid()))
                .toList();
    }

    /**
     * Validates and sanitizes the SDP answer with which a browser receives media. The answer must have the same media
     * sections as {@code offer}.
     */
    static String answer(String sdp, String offer) throws MalformedSdpException {
        List<String> lines = rebuild(sdp, MAX_ANSWER_CHARS, false);
        require(outline(lines).equals(outline(offer.lines().toList())), "its sections differ from those of the offer");
        return join(lines);
    }

    private static List<String> outline(List<String> lines) {
        return lines.stream()
                .filter(line -> line.startsWith("m=") || line.startsWith("a=mid:"))
                .map(line -> line.split(" ", 2)[0])
                .toList();
    }

    private static List<String> rebuild(String sdp, int maxChars, boolean isOffer) throws MalformedSdpException {
        require(sdp.length() <= maxChars, "it is longer than " + maxChars + " characters");
        List<String> input = sdp.strip().lines().toList();
        Matcher origin = ORIGIN.matcher(input.size() < 2 ? "" : input.get(1));
        require(origin.matches() && input.get(0).equals("v=0"), "it does not start with a version and an origin");
        List<String> output =
                new ArrayList<>(List.of("v=0", "o=- " + origin.group(1) + " IN IP4 127.0.0.1", "s=-", "t=0 0"));
        Set<String> seen = new HashSet<>();
        int sectionLines = 0;
        for (String line : input) {
            require(line.length() <= MAX_LINE_CHARS && LINE.matcher(line).matches(), "a line is not valid SDP");
            require(++sectionLines <= MAX_SECTION_LINES, "a section has more than " + MAX_SECTION_LINES + " lines");
            if (line.startsWith("m=")) {
                Matcher media = MEDIA.matcher(line);
                require(media.matches(), "a section is not audio or video over DTLS-SRTP");
                // Treat port 0 as a rejected media section only in an SDP answer. In an offer, Firefox uses port 0 for
                // bundled sections. That port is replaced below, because Janus would treat the section as rejected.
                boolean rejected = !isOffer && media.group(2).equals("0");
                output.add("m=" + media.group(1) + (rejected ? " 0 " : " 9 ") + media.group(3));
                output.add("c=IN IP4 0.0.0.0");
                sectionLines = 0;
            } else if (line.startsWith("a=")) {
                String[] attribute = line.substring(2).split(":", 2);
                Pattern grammar = ATTRIBUTES.get(attribute[0]);
                if (grammar != null) {
                    require(
                            attribute.length == 2
                                    && grammar.matcher(attribute[1]).matches(),
                            "the attribute " + attribute[0] + " is invalid");
                    seen.add(attribute[0]);
                }
                if (grammar != null || FLAGS.contains(line.substring(2))) {
                    output.add(line);
                }
            }
        }
        for (String needed : List.of("ice-ufrag", "ice-pwd", "fingerprint", "rtpmap")) {
            require(seen.contains(needed), "the attribute " + needed + " is missing");
        }
        return output;
    }

    /**
     * Validates an ICE candidate (RFC 8839), and returns it without its extensions. Returns null for a valid candidate
     * that Janus should not use. Janus sends connectivity checks to each candidate's address, so host names, multicast
     * addresses and the ports of system services are excluded.
     */
    static @Nullable String candidate(String text) throws MalformedSdpException {
        Matcher candidate = CANDIDATE.matcher(text);
        require(candidate.matches() && Integer.parseInt(candidate.group(4)) <= 0xffff, "the candidate is invalid");
        if (!candidate.group(2).equalsIgnoreCase("udp")
                || !UNICAST_IPV4.matcher(candidate.group(3)).matches()
                || Integer.parseInt(candidate.group(4)) < MIN_CANDIDATE_PORT) {
            return null;
        }
        return candidate.group(1) + (candidate.group(5).equals("host") ? "" : " raddr 0.0.0.0 rport 0");
    }

    /**
     * Gives all Opus media sections in an SDP offer from Janus the same format parameters. Bundled sections that share
     * a payload type must agree (RFC 9143 section 9.1.1), but Janus omits the parameters in the section of a
     * participant who has left.
     */
    static String withUniformOpus(String offer) {
        List<String> output = new ArrayList<>();
        boolean audio = false;
        for (String line : offer.lines().toList()) {
            audio = line.startsWith("m=") ? line.startsWith("m=audio") : audio;
            if (!audio || !line.startsWith("a=fmtp:")) {
                output.add(line);
            }
            Matcher opus = OPUS.matcher(line);
            if (opus.matches()) {
                output.add("a=fmtp:" + opus.group(1) + " useinbandfec=1");
            }
        }
        return join(output);
    }

    private static long count(List<String> lines, String prefix) {
        return lines.stream().filter(line -> line.startsWith(prefix)).count();
    }

    private static String join(List<String> lines) {
        return String.join("\r\n", lines) + "\r\n";
    }

    private static void require(boolean condition, String reason) throws MalformedSdpException {
        if (!condition) {
            throw new MalformedSdpException(reason);
        }
    }
}
