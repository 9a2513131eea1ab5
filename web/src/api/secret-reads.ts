// Written by `web/dev/run build`; change the .proto files instead.

/** The paths whose responses have secrets, unless the request leaves them out. */
export const SECRET_READS = [
  /^\/v1\/projects\/[^/:]+\/backups\/[^/:]+$/,
  /^\/v1\/events$/,
  /^\/v1\/events:watch$/,
  /^\/v1\/projects\/[^/:]+\/vms\/[^/:]+\/snapshots\/[^/:]+$/,
  /^\/v1\/projects\/[^/:]+\/vms\/[^/:]+\/snapshots$/,
  /^\/v1\/projects\/[^/:]+\/vms\/[^/:]+$/,
  /^\/v1\/projects\/[^/:]+\/vms$/,
  /^\/v1\/projects\/[^/:]+\/vm-groups\/[^/:]+$/,
  /^\/v1\/projects\/[^/:]+\/vm-groups$/,
  /^\/v1\/projects\/[^/:]+\/vm-groups\/[^/:]+:explain$/,
];
