/**
 * The server-side services that Jitsi Meet needs in addition to rooms. A {@link org.trestle.feature.jitsi.JitsiInstallation}
 * describes the installation on a domain {@code D}; {@code xmpp jitsi enable} stores it in the replicated state.
 *
 * <p>To add a service, such as polls at {@code polls.D}:
 *
 * <ol>
 * <li>Create a package {@code feature.jitsi.<name>} with a class that implements
 *     {@link org.trestle.feature.jitsi.JitsiService}, and add a line to {@code JitsiCapability.services()}. The class
 *     provides its label ({@code polls}) and the identity type by which clients discover it on {@code D}. The server
 *     then serves {@code polls.D}, also for installations that earlier releases created.
 * <li>Handle requests. Each comes with its meeting and its sender; senders outside a meeting have already been refused.
 * <li>Store the state of a meeting in one row of {@link org.trestle.feature.jitsi.MeetingData} or
 *     {@link org.trestle.feature.jitsi.JsonMeetingData}, which is deleted with the room. A request only changes the row.
 *     Each node observes the change in log order and notifies its own participants
 *     ({@link org.trestle.feature.jitsi.JitsiServiceContext#send}), so all participants see the same order and any node can
 *     fail.
 * <li>Return {@link org.trestle.feature.muc.model.RoomRules} from {@code inMeetings} to affect admission, the
 *     stanzas of a join or service discovery, and from {@code ownRooms} if the service has rooms on its own domain.
 *     Observe room events with a {@link org.trestle.feature.muc.model.RoomListener}.
 * <li>Write a test with {@code Conference}, like {@code JitsiRoomsTest}, with the focus and participants on several
 *     nodes.
 * </ol>
 */
@NullMarked
package org.trestle.feature.jitsi;

import org.jspecify.annotations.NullMarked;
