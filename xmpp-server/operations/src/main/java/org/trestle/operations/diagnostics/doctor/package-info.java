/**
 * Diagnoses whether the server works. It collects the findings of all parts of the node, and lists causes before their
 * consequences.
 */
@NullMarked
package org.trestle.operations.diagnostics.doctor;

import org.jspecify.annotations.NullMarked;
