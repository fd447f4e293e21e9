package org.trestle.deploy.connector;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jivesoftware.smack.XMPPException.XMPPErrorException;
import org.jivesoftware.smack.packet.StanzaError.Condition;
import org.jivesoftware.smackx.muc.Affiliate;
import org.jivesoftware.smackx.muc.MultiUserChat;
import org.jivesoftware.smackx.muc.MultiUserChatManager;
import org.jivesoftware.smackx.xdata.form.FillableForm;
import org.jxmpp.jid.EntityBareJid;
import org.jxmpp.jid.impl.JidCreate;
import org.jxmpp.jid.parts.Resourcepart;
import org.trestle.deploy.support.client.TestClient;

/** Persistent rooms with a password and a ban, which Smack creates and visits. */
final class ProtectedRooms {
    private final TestClient owner;
    private final TestClient visitor;
    private final TestClient banned;
    private final List<EntityBareJid> rooms = new ArrayList<>();

    /** Smack has only weak references to them. */
    private final Set<MultiUserChat> chats = new HashSet<>();

    private int password = 1;

    ProtectedRooms(TestClient owner, TestClient visitor, TestClient banned) {
        this.owner = owner;
        this.visitor = visitor;
        this.banned = banned;
    }

    /** Creates the rooms. The owner stays in them until {@link #leave}. */
    void create(String service, int count) throws Exception {
        for (int i = 0; i < count; i++) {
            EntityBareJid room = JidCreate.entityBareFrom("room" + i + "@" + service);
            chat(owner, room).create(Resourcepart.from("owner"));
            configure(room);
            chat(owner, room).banUser(banned.bare(), null);
            // The visits have the reverse order, so that a placement by load would choose other instances.
            rooms.add(0, room);
        }
    }

    void leave() throws Exception {
        for (EntityBareJid room : rooms) {
            chat(owner, room).leave();
        }
    }

    /** Changes the password of the empty rooms. */
    void changePassword() throws Exception {
        password++;
        for (EntityBareJid room : rooms) {
            configure(room);
        }
    }

    /** Checks that each room refuses the banned user and the previous password, and admits the visitor without making it an owner. */
    void verify() throws Exception {
        for (EntityBareJid room : rooms) {
            assertEquals(Condition.forbidden, refusalOf(banned, room, password));
            assertEquals(Condition.not_authorized, refusalOf(visitor, room, password - 1));
            MultiUserChat visit = chat(visitor, room);
            visit.join(Resourcepart.from("visitor"), "secret" + password);
            assertEquals(
                    List.of(owner.bare()),
                    chat(owner, room).getOwners().stream()
                            .map(Affiliate::getJid)
                            .toList());
            visit.leave();
        }
    }

    private void configure(EntityBareJid room) throws Exception {
        FillableForm form = chat(owner, room).getConfigurationForm().getFillableForm();
        form.setAnswer("muc#roomconfig_persistentroom", true);
        form.setAnswer("muc#roomconfig_roomsecret", "secret" + password);
        chat(owner, room).sendConfigurationForm(form);
    }

    private Condition refusalOf(TestClient user, EntityBareJid room, int password) {
        return assertThrows(
                        XMPPErrorException.class,
                        () -> chat(user, room).join(Resourcepart.from("stranger"), "secret" + password))
                .getStanzaError()
                .getCondition();
    }

    private MultiUserChat chat(TestClient user, EntityBareJid room) {
        MultiUserChat chat =
                MultiUserChatManager.getInstanceFor(user.connection()).getMultiUserChat(room);
        chats.add(chat);
        return chat;
    }
}
