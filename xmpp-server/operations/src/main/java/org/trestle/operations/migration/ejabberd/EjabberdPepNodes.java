package org.trestle.operations.migration.ejabberd;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.trestle.operations.migration.source.ImportSink;
import org.trestle.operations.migration.source.ImportedPepNode;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.xml.Element;
import org.trestle.runtime.shell.ConsoleException;

/**
 * Collects the PEP nodes from ejabberd's database. They are indexed by numeric ID, because ejabberd stores a node's
 * options, affiliations and items in separate records that refer to that ID.
 */
final class EjabberdPepNodes {
    private record Entry(BareJid owner, ImportedPepNode node) {}

    private final Map<String, Entry> nodes = new LinkedHashMap<>();

    void add(String number, BareJid owner, String name) {
        nodes.put(
                number,
                new Entry(owner, new ImportedPepNode(name, new HashMap<>(), new HashMap<>(), new ArrayList<>())));
    }

    void option(String number, String name, List<String> values) {
        Entry entry = nodes.get(number);
        if (entry != null) {
            // Intern the strings to save memory: all PEP nodes are held in memory, and nearly all have the same
            // options.
            entry.node()
                    .options()
                    .put(
                            ("pubsub#" + name).intern(),
                            List.copyOf(values.stream().map(String::intern).toList()));
        }
    }

    void member(String number, String jid, String affiliation, boolean subscribed) {
        Entry entry = nodes.get(number);
        if (entry != null) {
            entry.node().affiliations().put(jid, affiliation);
            if (subscribed) {
                entry.node().subscribers().add(jid);
            }
        }
    }

    void sendTo(ImportSink sink) throws ConsoleException {
        for (Entry entry : nodes.values()) {
            sink.attempt(
                    () -> "the node " + entry.node().name() + " of " + entry.owner(),
                    () -> sink.pepNode(entry.owner(), entry.node()));
        }
    }

    void item(ImportSink sink, String number, String id, Element payload) throws ConsoleException {
        Entry entry = nodes.get(number);
        if (entry == null) {
            throw new IllegalArgumentException("the item does not belong to a PEP node");
        }
        sink.pepItem(entry.owner(), entry.node().name(), id, payload);
    }
}
