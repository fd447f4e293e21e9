package org.trestle.migration.ejabberd;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.trestle.feature.imports.ImportMemory;
import org.trestle.feature.imports.ImportedPepNode;
import org.trestle.migration.source.ImportSink;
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

    /** One instance of each name and value of an option. Nearly all nodes have the same options. */
    private final Map<String, String> optionTexts = new HashMap<>();

    void add(ImportSink sink, String number, BareJid owner, String name) {
        sink.memory().retain(ImportMemory.OBJECT_BYTES, number, owner.toString(), name);
        nodes.put(
                number,
                new Entry(owner, new ImportedPepNode(name, new HashMap<>(), new HashMap<>(), new ArrayList<>())));
    }

    void option(ImportSink sink, String number, String name, List<String> values) {
        Entry entry = nodes.get(number);
        if (entry != null) {
            sink.memory().retain(ImportMemory.ENTRY_BYTES + (long) Long.BYTES * values.size());
            entry.node()
                    .options()
                    .put(
                            shared(sink, "pubsub#" + name),
                            List.copyOf(values.stream()
                                    .map(value -> shared(sink, value))
                                    .toList()));
        }
    }

    private String shared(ImportSink sink, String text) {
        return optionTexts.computeIfAbsent(text, first -> {
            sink.memory().retain(ImportMemory.ENTRY_BYTES, first);
            return first;
        });
    }

    void member(ImportSink sink, String number, String jid, String affiliation, boolean subscribed) {
        Entry entry = nodes.get(number);
        if (entry != null) {
            sink.memory().retain(ImportMemory.ENTRY_BYTES, jid, affiliation);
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
