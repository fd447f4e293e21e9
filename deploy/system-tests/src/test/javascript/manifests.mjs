// Converts Kubernetes objects to TypeScript, so that the compiler checks them against their types.
// Usage: node manifests.mjs < YAML > TYPESCRIPT
import { readFileSync } from 'node:fs';
import { parseAllDocuments } from 'yaml';

const groups = new Map([
  ['v1', 'core/v1'],
  ['apps/v1', 'apps/v1'],
  ['policy/v1', 'policy/v1'],
  ['scheduling.k8s.io/v1', 'scheduling/v1'],
]);

for (const [number, document] of parseAllDocuments(readFileSync(0, 'utf8')).entries()) {
  const object = document.toJS();
  if (document.errors.length > 0 || !groups.has(object?.apiVersion)) {
    throw new Error(`document ${number} is not understood: ${document.errors.join()} ${document}`);
  }
  const types = import.meta.resolve(`./node_modules/kubernetes-types/${groups.get(object.apiVersion)}.d.ts`).replace('file://', '');
  console.log(`export const object${number}: import('${types}').${object.kind} = ${JSON.stringify(object, null, 2)};`);
}
