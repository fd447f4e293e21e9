package org.trestle.feature.pubsub.imports;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.trestle.feature.imports.ImportedPepNode;
import org.trestle.feature.imports.MigrationReport;
import org.trestle.feature.pubsub.model.PubSubAffiliation;
import org.trestle.feature.pubsub.model.PubSubConfig;
import org.trestle.feature.pubsub.model.PubSubNamespaces;
import org.trestle.feature.pubsub.model.PubSubOption;
import org.trestle.protocol.form.DataForm;
import org.trestle.protocol.form.Field;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.stanza.StanzaErrorException;
import org.trestle.protocol.xml.Element;
import org.trestle.protocol.xml.XmlWriter;

/** Validates the options and members of a PEP node. Whatever is not understood about access is replaced by the strictest choice. */
public final class PepNodeConverter {
    private static final String KIND = "the options of PEP nodes";

    /** The options that describe how the former server worked, and that have no counterpart here. */
    private static final Set<String> INTERNAL_OPTIONS =
            Set.of("pubsub#presence_based_delivery", "pubsub#sql", "pubsub#rsm", "pubsub#_defaults_only");

    /** The options and values that mean the same as not setting the option. */
    private static final Set<String> NEUTRAL =
            Set.of("pubsub#purge_offline=false", "pubsub#purge_offline=0", "pubsub#itemreply=none");

    private static final Map<PubSubOption, String> STRICTEST =
            Map.of(PubSubOption.ACCESS_MODEL, "whitelist", PubSubOption.PUBLISH_MODEL, "publishers");

    private final MigrationReport report;
    private final ImportedPepNode node;
    private final String description;

    public PepNodeConverter(MigrationReport report, BareJid account, ImportedPepNode node) {
        this.report = report;
        this.node = node;
        this.description = "the node " + node.name() + " of " + account;
    }

    /** Returns the configuration form. */
    public Element form() {
        List<Field> fields = new ArrayList<>();
        new TreeMap<>(node.options()).forEach((name, values) -> {
            PubSubOption option = PubSubOption.ofField(name);
            if (INTERNAL_OPTIONS.contains(name)) {
                report.leftOut(KIND, name);
            } else if (name.equals("FORM_TYPE")
                    || values.stream().allMatch(String::isEmpty)
                    || NEUTRAL.contains(name + "=" + values.get(0))) {
                return;
            } else if (option == null) {
                report.skippedField(KIND, name, () -> description);
            } else if (isValid(field(option, values))) {
                fields.add(field(option, values));
            } else if (STRICTEST.containsKey(option)) {
                report.skipped(
                        name + " = " + values.get(0) + " of " + description,
                        "it has no equivalent, so " + STRICTEST.get(option) + " is used");
                fields.add(Field.result(name, List.of(STRICTEST.get(option))));
            } else {
                report.skippedField(KIND, name, () -> description);
            }
        });
        return form(fields).element();
    }

    private static Field field(PubSubOption option, List<String> values) {
        boolean unlimited = values.equals(List.of("infinity"))
                && (option == PubSubOption.MAX_ITEMS || option == PubSubOption.ITEM_EXPIRE);
        return Field.result(option.field(), unlimited ? List.of("max") : values);
    }

    private static DataForm form(List<Field> fields) {
        return DataForm.of(DataForm.Type.SUBMIT, PubSubNamespaces.NODE_CONFIG, null, null, fields);
    }

    private static boolean isValid(Field field) {
        try {
            PubSubConfig.PEP_DEFAULT.with(form(List.of(field)));
            return field.values().stream().allMatch(XmlWriter::isLegal);
        } catch (StanzaErrorException invalid) {
            return false;
        }
    }

    /** Returns the node with only those affiliations and subscriptions that are valid. */
    public ImportedPepNode withValidMembers() {
        Map<String, String> affiliations = new HashMap<>();
        node.affiliations().forEach((jid, name) -> {
            String affiliation = name.replace('_', '-');
            if (PubSubAffiliation.parse(affiliation) == null) {
                report.skipped(
                        "the affiliation " + name + " of " + jid + " with " + description,
                        "it is unknown, so the user is banned from the node");
                affiliation = PubSubAffiliation.OUTCAST.text();
            }
            if (isAddress(jid)) {
                affiliations.put(jid, affiliation);
            }
        });
        return new ImportedPepNode(
                node.name(),
                Map.of(),
                affiliations,
                node.subscribers().stream().filter(this::isAddress).toList());
    }

    private boolean isAddress(String jid) {
        boolean valid = Jid.parse(jid) != null;
        if (!valid) {
            report.skipped("the member " + jid + " of " + description, "the address is not valid");
        }
        return valid;
    }
}
