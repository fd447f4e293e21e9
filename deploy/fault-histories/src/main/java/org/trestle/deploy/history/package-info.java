/**
 * Records cluster histories, with one event per line, and checks them against the consistency rules. The package is
 * independent of how a history was produced and imports no other project code.
 */
@NullMarked
package org.trestle.deploy.history;

import org.jspecify.annotations.NullMarked;
