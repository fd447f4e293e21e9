package org.trestle.protocol.stanza;

import java.lang.ref.WeakReference;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.atomic.AtomicIntegerFieldUpdater;
import org.jspecify.annotations.Nullable;
import org.trestle.protocol.xml.ContentNamespace;
import org.trestle.protocol.xml.Element;
import org.trestle.protocol.xml.ElementReader;
import org.trestle.protocol.xml.Namespaces;
import org.trestle.protocol.xml.XmlWriter;

/**
 * The content of a stanza, stored as bytes and parsed on demand. Two payloads are equal if their bytes are.
 * Thread-safe; concurrent parsing is harmless.
 */
public final class Payload {
    public static final Payload EMPTY = new Payload(new byte[0]);

    private static final AtomicIntegerFieldUpdater<Payload> HOLDERS =
            AtomicIntegerFieldUpdater.newUpdater(Payload.class, "holders");

    private final byte[] bytes;

    /**
     * Caches the parsed child elements. The reference is weak because the parsed tree can be twenty times as large as
     * the bytes, and the memory limits of queues count only the bytes.
     */
    private volatile @Nullable WeakReference<List<Element>> elements;

    @SuppressWarnings("UnusedVariable") // The field is accessed through the HOLDERS updater.
    private volatile int holders;

    private volatile @Nullable SerializedMessage written;

    private Payload(byte[] bytes) {
        this.bytes = bytes;
    }

    /** Wraps well-formed content, and takes ownership of the array. */
    public static Payload of(byte[] wellFormed) {
        return wellFormed.length == 0 ? EMPTY : new Payload(wellFormed);
    }

    public static Payload of(Element... elements) {
        List<Element> list = List.of(elements);
        if (list.isEmpty()) {
            return EMPTY;
        }
        Payload payload = new Payload(XmlWriter.bytes(list, Namespaces.CLIENT));
        payload.elements = new WeakReference<>(list);
        return payload;
    }

    /**
     * Like {@link #of(byte[])}, for content that may declare a {@link ContentNamespace}. That includes stored content, because
     * releases before 1.7.0 have kept it as it arrived.
     */
    public static Payload translated(byte[] wellFormed) {
        return of(ContentNamespace.inherit(wellFormed));
    }

    /** Like {@link #translated(byte[])}, for the children of a stanza that was inside another element. */
    public static Payload translated(List<Element> children) {
        return translated(XmlWriter.bytes(children, Namespaces.CLIENT));
    }

    /** Returns the shared array, which must not be modified. */
    public byte[] bytes() {
        return bytes;
    }

    /**
     * Returns the pre-serialized form of the broadcast message that has this payload, or null if the payload is not
     * being broadcast.
     */
    @Nullable
    SerializedMessage written() {
        return written;
    }

    void written(SerializedMessage message) {
        written = message;
    }

    public boolean isEmpty() {
        return bytes.length == 0;
    }

    /** Returns the child elements, parsing them on demand. The default namespace is {@code jabber:client}. */
    public List<Element> elements() {
        List<Element> parsed = cached();
        if (parsed == null) {
            parsed = bytes.length == 0 ? List.of() : ElementReader.elements(bytes, Namespaces.CLIENT);
            elements = new WeakReference<>(parsed);
        }
        return parsed;
    }

    private @Nullable List<Element> cached() {
        WeakReference<List<Element>> reference = elements;
        return reference == null ? null : reference.get();
    }

    /**
     * Counts one more queue that holds this payload. Returns true if it is the first such queue, in which case the
     * caller charges the payload's bytes to the memory budget.
     */
    public boolean addHolder() {
        return HOLDERS.getAndIncrement(this) == 0;
    }

    /** Undoes one call of {@link #addHolder}. Returns true if no queue holds the payload any more. */
    public boolean removeHolder() {
        return HOLDERS.decrementAndGet(this) == 0;
    }

    /**
     * Returns the first child element with this name and namespace, or null. The content is parsed only if a quick scan
     * finds the local name.
     */
    public @Nullable Element child(String name, String namespace) {
        if (!hasTag(name)) {
            return null;
        }
        for (Element element : elements()) {
            if (element.is(name, namespace)) {
                return element;
            }
        }
        return null;
    }

    /**
     * Returns whether there is a child element with this name and namespace. Parsing is avoided in a common case: the
     * namespace is {@code jabber:client}, and the payload begins with this element's start tag without attributes, such
     * as {@code <body>}.
     */
    public boolean hasChild(String name, String namespace) {
        TagScanner first = new TagScanner(bytes);
        boolean plain = namespace.equals(Namespaces.CLIENT)
                && bytes.length > name.length() + 1
                && bytes[0] == '<'
                && bytes[name.length() + 1] == '>'
                && first.next()
                && first.hasName(name);
        return plain || child(name, namespace) != null;
    }

    /** Whether an element at any depth has this local name, which must be ASCII. */
    private boolean hasTag(String name) {
        TagScanner tags = new TagScanner(bytes);
        while (tags.nextStartTag()) {
            if (tags.hasName(name)) {
                return true;
            }
        }
        return false;
    }

    /** Returns this content followed by the elements. */
    public Payload with(Element... more) {
        if (more.length == 0) {
            return this;
        }
        byte[] added = XmlWriter.bytes(Arrays.asList(more), Namespaces.CLIENT);
        byte[] all = Arrays.copyOf(bytes, bytes.length + added.length);
        System.arraycopy(added, 0, all, bytes.length, added.length);
        return new Payload(all);
    }

    /** Returns the local name of the first element without parsing its content, or null if there is no element. */
    public @Nullable String firstName() {
        Element first = first();
        return first == null ? null : first.name();
    }

    /** Returns the namespace of the first element without parsing its content, or null if there is no element. */
    public @Nullable String firstNamespace() {
        Element first = first();
        return first == null ? null : first.namespace();
    }

    /**
     * Returns the first element, or null if there is none. To avoid parsing the whole payload, the element may be
     * returned without its children.
     */
    private @Nullable Element first() {
        List<Element> parsed = cached();
        if (parsed != null) {
            return parsed.isEmpty() ? null : parsed.get(0);
        }
        return ElementReader.firstTag(bytes, Namespaces.CLIENT);
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return this == other || (other instanceof Payload that && Arrays.equals(bytes, that.bytes));
    }

    @Override
    public int hashCode() {
        return Arrays.hashCode(bytes);
    }

    /** Returns only the length, because message content must never be logged. */
    @Override
    public String toString() {
        return bytes.length + " bytes";
    }

    /** Returns the content as an XML string. */
    public String xml() {
        return new String(bytes, StandardCharsets.UTF_8);
    }
}
