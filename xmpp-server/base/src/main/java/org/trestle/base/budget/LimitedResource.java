package org.trestle.base.budget;

import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/** A resource that has a node-wide {@link ResourceBudget}. Each is a constant of the class that charges it. */
public final class LimitedResource implements Limit {
    /** The remedy that applies to most resources. */
    public static final String MORE_HEAP =
            "give the nodes a larger heap (-Xmx in TRESTLE_JAVA_OPTS) and restart them one at a time";

    public static final String HOSTILE_PEERS = "block the responsible addresses in a firewall, or " + MORE_HEAP;

    /** What a budget counts. */
    public enum Unit {
        BYTES,
        COUNT
    }

    private final String id;
    private final Unit unit;
    private final String description;
    private final String remedy;
    private final ToLongFunction<HeapPlan> heap;
    private final @Nullable String otherSetting;

    private LimitedResource(
            String id,
            Unit unit,
            String description,
            String remedy,
            ToLongFunction<HeapPlan> heap,
            @Nullable String otherSetting) {
        this.id = id;
        this.unit = unit;
        this.description = description;
        this.remedy = remedy;
        this.heap = heap;
        this.otherSetting = otherSetting;
    }

    public static LimitedResource bytes(String id, String description, String remedy) {
        return new LimitedResource(id, Unit.BYTES, description, remedy, plan -> 0, null);
    }

    public static LimitedResource count(String id, String description, String remedy) {
        return new LimitedResource(id, Unit.COUNT, description, remedy, plan -> 0, null);
    }

    /** Returns this resource with a {@linkplain HeapPlan#share share} of the heap. */
    public LimitedResource withHeap(long smallestMib, int percent) {
        return withHeap(plan -> plan.share(smallestMib, percent));
    }

    public LimitedResource withHeap(ToLongFunction<HeapPlan> size) {
        return new LimitedResource(id, unit, description, remedy, size, otherSetting);
    }

    /** Returns this resource with an existing {@linkplain #setting setting} in place of a generated option. */
    public LimitedResource setBy(String setting) {
        return new LimitedResource(id, unit, description, remedy, heap, setting);
    }

    @Override
    public String setting() {
        return otherSetting == null ? LimitOverrides.BUDGETS_SECTION + "." + id : otherSetting;
    }

    @Override
    public boolean hasGeneratedOption() {
        return otherSetting == null;
    }

    /** Returns the value of the generated option, or {@code derived} if it is not set. */
    public long configuredOr(long derived) {
        return LimitOverrides.installed().budgets().getOrDefault(id, derived);
    }

    /** Returns the value of the {@code budget} tag in metrics. The value must not change after it has been published in a release. */
    @Override
    public String id() {
        return id;
    }

    /** Returns the heap that this budget may hold on this node. */
    public long heapBytes() {
        return configuredOr(heapBytes(HeapPlan.OF_THIS_NODE));
    }

    /** Returns the heap that this budget may hold, or 0 if it has no heap of its own. */
    public long heapBytes(HeapPlan plan) {
        return heap.applyAsLong(plan);
    }

    /** Returns whether the generated option is a size. It is for a count too, if that is derived from a share of the heap. */
    public boolean isSetAsSize() {
        return unit == Unit.BYTES || heapBytes(HeapPlan.OF_THIS_NODE) > 0;
    }

    public Unit unit() {
        return unit;
    }

    /** Returns a noun phrase that completes "the budget for ...". */
    public String description() {
        return description;
    }

    /** Returns what an operator should do when the budget is exhausted. Commands are in double quotes. */
    public String remedy() {
        return hasGeneratedOption() ? remedy + "; the option " + setting() + " sets this budget" : remedy;
    }

    @Override
    public String toString() {
        return id;
    }
}
