/** Tests of the doctor, the alarms and their remedies, the metrics and the log. */
@NullMarked
package org.trestle.deploy.diagnostics;

import org.jspecify.annotations.NullMarked;
