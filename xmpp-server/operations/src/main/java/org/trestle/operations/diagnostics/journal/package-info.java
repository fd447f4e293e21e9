/**
 * The history of the cluster: leader terms and why they ended, nodes that were lost or returned, and call bridges that
 * failed over.
 *
 * <p>Each node keeps its own observations in a small file, and the files are merged on request. The replicated tables
 * are unsuitable, because there may be no quorum exactly when an event must be recorded, and each record would cost
 * every node a log entry. All nodes observe the important events anyway, so the loss of one node loses only its own
 * last records.
 */
@NullMarked
package org.trestle.operations.diagnostics.journal;

import org.jspecify.annotations.NullMarked;
