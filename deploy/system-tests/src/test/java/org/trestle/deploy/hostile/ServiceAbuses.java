package org.trestle.deploy.hostile;

import static org.trestle.deploy.hostile.BystanderFeatures.iq;
import static org.trestle.deploy.hostile.BystanderFeatures.pubsub;

import java.io.IOException;
import org.trestle.deploy.support.ProcessCluster;
import org.trestle.deploy.support.client.RawClient;

/** The {@link Abuse}s of a gateway, and of the services of Jitsi Meet. */
final class ServiceAbuses {
    /** The name of a gateway with the privileges for rosters and messages. */
    static final String GATEWAY = "irc";

    static final String JITSI_DOMAIN = "meet.test";

    private static final String JITSI = " xmlns='http://jitsi.org/jitmeet'";
    private static final String TEXT = "x".repeat(60_000);

    private ServiceAbuses() {}

    /** Throws unless a gateway can connect and a participant can create a poll. Visitors would ignore those refusals. */
    static void checkAdmission(HostileVisitor visitor) throws IOException {
        visitor.connectAsGateway();
        String room = "check@conference." + JITSI_DOMAIN;
        join(visitor.loginAsFocus(), room, "focus");
        RawClient participant = visitor.loginAsParticipant();
        join(participant, room, participant.jid().substring(0, 8));
        participant.write(newPoll("p"));
        participant.await("senderId");
    }

    /** Sends as many contacts to an offline user and to one who does not read, reads large items, and uses the privileges. */
    static void floodAsGateway(HostileVisitor visitor) {
        String domain = GATEWAY + "." + ProcessCluster.DOMAIN;
        String offline = Abuse.OFFLINE_USER + "@" + ProcessCluster.DOMAIN;
        String user = HostileVisitor.ACCOUNTS.get(0) + "@" + ProcessCluster.DOMAIN;
        visitor.repeat(1, once -> {
            String stalled = visitor.loginAsAccomplice().jid();
            RawClient gateway = visitor.connectAsGateway();
            gateway.discardInput();
            visitor.repeat(300, index -> {
                String contact = "c" + index + "@" + domain;
                String from = " from='" + contact + "'";
                String body = "><body>" + TEXT + "</body></message>";
                gateway.write("<iq type='get' id='q'" + from + " to='" + BystanderFeatures.PUBLISHER + "'>"
                        + pubsub("<items node='pictures'/>") + "</iq>"
                        + "<message type='chat'" + from + " to='" + offline + "'" + body
                        + "<message type='headline'" + from + " to='" + stalled + "'" + body
                        + iq("set", user, "<query xmlns='jabber:iq:roster'><item jid='" + contact + "'/></query>")
                        + "<message><privilege xmlns='urn:xmpp:privilege:2'><forwarded xmlns='urn:xmpp:forward:0'>"
                        + "<message xmlns='jabber:client' type='chat' from='" + user + "' to='" + contact + "'>"
                        + "<body>spam</body></message></forwarded></privilege></message>");
            });
            gateway.write("<message><body>" + TEXT.repeat(4));
        });
    }

    /** Fills a meeting with polls, and then makes the server rewrite them with votes, between requests to the other services. */
    static void floodMeeting(HostileVisitor visitor) {
        String room = visitor.uniqueName() + "@conference." + JITSI_DOMAIN;
        String requests = poll("'command':'answer-poll','pollId':'p0-0','answers':[true]")
                + poll("'command':'answer-poll','pollId':'p0-0','answers':[false]")
                + request("speakerstats", "<speakerstats" + JITSI + "/>")
                + request("metadata", "<room_metadata" + JITSI + ">{\"key\":\"k\",\"data\":1}</room_metadata>")
                + request("filesharing", "<file-sharing" + JITSI + " type='add'>{\"fileId\":\"f\"}</file-sharing>")
                + request("breakout", "<breakout_rooms type='features/breakout-rooms/add' subject='b'/>")
                + request("avmoderation", "<av_moderation enable='true' mediaType='audio'/>");
        visitor.repeat(1, once -> {
            RawClient focus = visitor.loginAsFocus();
            join(focus, room, "focus");
            focus.discardInput();
            visitor.repeat(20, session -> {
                RawClient participant = visitor.loginAsParticipant();
                join(participant, room, participant.jid().substring(0, 8));
                participant.discardInput();
                visitor.repeat(10, index -> participant.write(newPoll("p" + session + "-" + index)));
                participant.write(requests.repeat(100));
            });
        });
    }

    private static void join(RawClient client, String room, String nickname) throws IOException {
        client.write(
                "<presence to='" + room + "/" + nickname + "'><x xmlns='http://jabber.org/protocol/muc'/></presence>");
        client.await("code=.110");
    }

    private static String newPoll(String id) {
        return poll("'command':'new-poll','pollId':'" + id + "','question':'" + TEXT.substring(0, 3_500)
                + "','answers':[{'name':'yes'}]");
    }

    private static String poll(String members) {
        return request("polls", "<json-message" + JITSI + ">{" + members.replace('\'', '"') + "}</json-message>");
    }

    private static String request(String service, String content) {
        return "<message to='" + service + "." + JITSI_DOMAIN + "'>" + content + "</message>";
    }
}
