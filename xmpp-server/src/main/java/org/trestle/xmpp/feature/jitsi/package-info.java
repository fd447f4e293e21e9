/**
 * Jitsi Meet: what its programs want from their server beyond rooms. A {@link org.trestle.xmpp.feature.jitsi.Setup} is a domain {@code
 * D} for conferences; `xmpp jitsi enable` writes it down for all nodes.
 *
 * <p><b>A further service</b>, such as polls at {@code polls.D}:
 *
 * <ol>
 *   <li>A package {@code feature.jitsi.<name>} with a class that implements {@link org.trestle.xmpp.feature.jitsi.JitsiService}, and a
 *       line in {@code Features.jitsi()}. It says its label ({@code polls}) and the type by which clients find it in what {@code D} says
 *       of itself; from then on {@code polls.D} is served, in set-ups of earlier releases, too.
 *   <li>{@code take} gets a message with the meeting and the occupant who sent it; who is in none has been refused.
 *   <li>What it keeps of a meeting is one row of {@link org.trestle.xmpp.feature.jitsi.MeetingData}, or a JSON object in one ({@link
 *       org.trestle.xmpp.feature.jitsi.JsonData}), which ends with the room. It only changes the row. Each node hears of that in the order of the log, and tells the people who are connected to it ({@link
 *       org.trestle.xmpp.feature.jitsi.Meetings#tell}): so all read one order, and any node carries on.
 *   <li>What it adds to the rules of meetings (who gets in, what a newcomer reads first, what a room says of itself) are {@link
 *       org.trestle.xmpp.feature.muc.model.RoomRules} from {@code inMeetings}; when people enter rooms at its own address, from {@code
 *       ownRooms}. What happens in rooms: {@link org.trestle.xmpp.feature.muc.model.RoomListener}.
 *   <li>A test with {@code Conference}, like {@code JitsiRoomsTest}: focus and people on several nodes.
 * </ol>
 */
@NullMarked
package org.trestle.xmpp.feature.jitsi;

import org.jspecify.annotations.NullMarked;
