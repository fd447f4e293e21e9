package org.trestle.migration.source;

import com.google.common.collect.Lists;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.trestle.protocol.xml.Attribute;
import org.trestle.protocol.xml.Element;

/** An XML element of the input that remembers which attributes and children have been read. Not thread-safe. */
public final class TrackedElement implements TrackedInput {
    private final Element element;
    private final List<Attribute> unreadAttributes;
    private final List<String> leftOutAttributes = new ArrayList<>();

    /** Created on demand, because most of the input is inside elements that are read as a {@link #whole}. */
    private @Nullable List<TrackedElement> children;

    private boolean visited;
    private boolean textRead;
    private boolean wholeRead;

    public TrackedElement(Element element) {
        this.element = element;
        this.unreadAttributes = new ArrayList<>(element.attributes());
    }

    public boolean is(String name, String namespace) {
        return element.is(name, namespace);
    }

    public @Nullable String attribute(String name) {
        return attribute(name, "");
    }

    public @Nullable String attribute(String name, String namespace) {
        unreadAttributes.removeIf(
                each -> each.name().equals(name) && each.namespace().equals(namespace));
        return element.attribute(name, namespace);
    }

    public String attributeOr(String name, String fallback) {
        return Objects.requireNonNullElse(attribute(name), fallback);
    }

    public String required(String attribute) {
        attribute(attribute);
        return ImportXmlElements.required(element, attribute);
    }

    /** Returns a required attribute of the type {@code xs:boolean}. */
    public boolean flag(String attribute) {
        return switch (required(attribute)) {
            case "true", "1" -> true;
            case "false", "0" -> false;
            default -> throw new IllegalArgumentException("the attribute " + attribute + " is neither true nor false");
        };
    }

    /** Declares that these attributes, in any namespace, are unnecessary here. */
    public void leaveOut(String... attributes) {
        for (String name : attributes) {
            if (unreadAttributes.removeIf(each -> each.name().equals(name))) {
                leftOutAttributes.add(name);
            }
        }
    }

    public List<TrackedElement> children() {
        allChildren().forEach(child -> child.visited = true);
        return allChildren();
    }

    private List<TrackedElement> allChildren() {
        if (children == null) {
            children = List.copyOf(Lists.transform(element.children(), TrackedElement::new));
        }
        return children;
    }

    public List<TrackedElement> children(String name, String namespace) {
        List<TrackedElement> found = allChildren().stream()
                .filter(child -> child.is(name, namespace))
                .toList();
        found.forEach(child -> child.visited = true);
        return found;
    }

    /** Returns the first child with this name. Any further ones stay unread. */
    public @Nullable TrackedElement child(String name, String namespace) {
        for (TrackedElement child : allChildren()) {
            if (child.is(name, namespace)) {
                child.visited = true;
                return child;
            }
        }
        return null;
    }

    public TrackedElement requiredChild(String name, String namespace) {
        ImportXmlElements.required(element, name, namespace);
        return Objects.requireNonNull(child(name, namespace));
    }

    public String text() {
        textRead = true;
        return element.text();
    }

    /** Returns the element, and counts it as read with all that it contains. */
    public Element whole() {
        wholeRead = true;
        return element;
    }

    @Override
    public void listUnread(Consumer<String> unread, Consumer<String> leftOut) {
        if (wholeRead) {
            return;
        }
        String tag = "<" + element.name() + ">";
        unreadAttributes.forEach(attribute -> unread.accept(attribute.name() + " of " + tag));
        leftOutAttributes.forEach(name -> leftOut.accept(name + " of " + tag));
        if (!textRead && !element.text().isBlank()) {
            unread.accept("text of " + tag);
        }
        for (TrackedElement child : allChildren()) {
            if (child.visited) {
                child.listUnread(unread, leftOut);
            } else {
                unread.accept("<" + child.element.name() + "> of " + tag);
            }
        }
    }
}
