package org.trestle.deploy.bench.conference;

import org.trestle.deploy.bench.client.ResumableClient;
import org.trestle.deploy.bench.client.XmlTextSearch;

/** The stanzas of a meeting's participants, modeled on those of Jitsi Meet. Each carries a sequence number. */
public final class MeetingStanzas {
    private static final int PRESENCE_PAYLOAD_BYTES = 2000;
    private static final String PRESENCE_PAYLOAD = presencePayload();

    private static final int LARGE_PAYLOAD_BYTES = 10 << 10;
    private static final String LARGE_PAYLOAD = largePayload();

    private MeetingStanzas() {}

    private static String largePayload() {
        StringBuilder sources = new StringBuilder();
        for (int source = 1; sources.length() < LARGE_PAYLOAD_BYTES; source++) {
            sources.append("<source xmlns='urn:xmpp:jingle:apps:rtp:ssma:0' ssrc='")
                    .append(source)
                    .append("'><parameter name='msid' value='7c3f9a1e-video-0'/></source>");
        }
        return sources.toString();
    }

    private static String presencePayload() {
        StringBuilder payload = new StringBuilder("<nick xmlns='http://jabber.org/protocol/nick'>Participant</nick>"
                + "<stats-id xmlns='urn:example:meeting'>Adeline-x7Q</stats-id>"
                + "<audiomuted xmlns='http://jitsi.org/jitmeet/audio'>false</audiomuted>"
                + "<videomuted xmlns='http://jitsi.org/jitmeet/video'>false</videomuted>"
                + "<features xmlns='urn:example:meeting'><feature var='urn:xmpp:jingle:apps:rtp:audio'/>"
                + "<feature var='urn:xmpp:jingle:apps:rtp:video'/><feature var='urn:xmpp:jingle:apps:dtls:0'/></features>"
                + "<SourceInfo xmlns='urn:example:meeting'>{");
        for (int source = 0; payload.length() < PRESENCE_PAYLOAD_BYTES; source++) {
            payload.append("\"7c3f9a1e-v")
                    .append(source)
                    .append("\":{\"muted\":false,\"videoType\":\"camera\",\"codecs\":\"av1,vp9,vp8,h264\"},");
        }
        return payload.append("\"end\":0}</SourceInfo>").toString();
    }

    static String join(String occupant, long sequence) {
        return presence(occupant, sequence, "<x xmlns='http://jabber.org/protocol/muc'><history maxstanzas='0'/></x>");
    }

    static String update(String occupant, long sequence) {
        return presence(occupant, sequence, "");
    }

    private static String presence(String occupant, long sequence, String extension) {
        return "<presence xmlns='jabber:client' to='" + occupant + "'>" + status(sequence) + extension
                + PRESENCE_PAYLOAD + "</presence>";
    }

    static String leave(String occupant, long sequence) {
        return "<presence xmlns='jabber:client' type='unavailable' to='" + occupant + "'>" + status(sequence)
                + "</presence>";
    }

    private static String status(long sequence) {
        return "<status>" + XmlTextSearch.marker(sequence) + "</status>";
    }

    public static String focusMessage(String focus, String to, long sequence) {
        return "<message from='" + focus + "' to='" + to + "' id='m" + sequence
                + "'><body>Participant 17 has started to share a screen. " + XmlTextSearch.marker(sequence)
                + "</body></message>";
    }

    public static String focusRequest(String focus, String room, long sequence) {
        return "<iq xmlns='jabber:client' type='set' id='f" + sequence + "' to='" + focus
                + "'><conference xmlns='http://jitsi.org/protocol/focus' room='" + room + "'>"
                + XmlTextSearch.marker(sequence) + "</conference></iq>";
    }

    /** Returns a request of about 10 KiB, like one that describes the media of a large call. */
    public static String largeRequest(String focus, long sequence) {
        return focusRequest(focus, "call", sequence).replace("</conference>", LARGE_PAYLOAD + "</conference>");
    }

    /** Returns a query for the room's features (XEP-0045, section 6.4), which fails if the room does not exist. */
    static String lookup(String room) {
        return "<iq xmlns='jabber:client' type='get' id='" + ResumableClient.LOOKUP_ID + "' to='" + room
                + "'><query xmlns='http://jabber.org/protocol/disco#info'/></iq>";
    }
}
