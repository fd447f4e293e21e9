package org.trestle.node.people;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import org.trestle.auth.accounts.Account;
import org.trestle.auth.accounts.Accounts;
import org.trestle.auth.callbridge.CallBridge;
import org.trestle.auth.callbridge.CallBridges;
import org.trestle.cluster.api.Attachment;
import org.trestle.cluster.api.Binding;
import org.trestle.cluster.api.ClusterStatus.Peer;
import org.trestle.cluster.api.Directory;
import org.trestle.node.settings.SharedSettings;
import org.trestle.xmpp.server.Online;

/** Lists a node's connections from the replicated session directory, for use when the node does not respond. */
public record Entries(Directory directory, Accounts accounts, CallBridges callBridges, SharedSettings settings) {

    /** Returns the connections on {@code node} whose JID contains {@code part}. */
    Heard<Person> of(Peer node, String part) {
        List<Person> found = new ArrayList<>();
        for (Account account : accounts.list()) {
            for (Binding binding : directory.bindings(account.jid())) {
                String jid = binding.account() + "/" + binding.resource();
                if (binding.node().equals(node.id()) && People.contains(jid, part)) {
                    found.add(person(jid, node, Online.Role.SESSION));
                }
            }
        }
        for (String domain : settings.domainNames()) {
            for (CallBridge bridge : callBridges.list()) {
                String jid = bridge.name() + "." + domain;
                List<Attachment> attachments = People.contains(jid, part) ? directory.attachments(jid) : List.of();
                for (Attachment attachment : attachments) {
                    if (attachment.node().equals(node.id())) {
                        boolean active = attachment.equals(attachments.get(0));
                        found.add(person(jid, node, active ? Online.Role.ACTIVE : Online.Role.STAND_BY));
                    }
                }
            }
        }
        found.sort(Comparator.comparing(Person::jid));
        return new Heard<>(found.size(), found.stream().limit(People.MOST).toList(), List.of());
    }

    private static Person person(String jid, Peer node, Online.Role role) {
        return new Person(jid, node.name(), Person.word(role), null);
    }
}
