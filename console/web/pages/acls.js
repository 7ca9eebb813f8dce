import { command } from "../lib/api.js";
import {
  change,
  checkbox,
  confirmDialog,
  field,
  fieldRow,
  formDialog,
  input,
  invalid,
  select,
} from "../lib/dialog.js";
import { fill, h } from "../lib/dom.js";
import { filterBox, pagedList, table, toolbar } from "../lib/table.js";
import { badge, button, emptyState, notice, pageHeader, rowButton } from "../lib/widgets.js";

/** @import {Page} from "../lib/api.js" */
/** @typedef {{principal: string, permission: string, operation: string, resource_type: string, resource_name: string, pattern: string, host: string}} Acl */
/** @typedef {{enforced: boolean, allow_everyone_if_no_acl_found: boolean, super_users: string[]}} Authorizer */

const RESOURCES = {
  topic: "Topic",
  group: "Group",
  "transactional-id": "Transactional id",
  cluster: "Cluster",
};
/** @type {Record<string, string[]>} */
const OPERATIONS = {
  topic: [
    "read",
    "write",
    "describe",
    "create",
    "delete",
    "alter",
    "describe-configs",
    "alter-configs",
  ],
  group: ["read", "describe", "delete", "describe-configs", "alter-configs"],
  "transactional-id": ["write", "describe"],
  cluster: [
    "describe",
    "create",
    "alter",
    "describe-configs",
    "alter-configs",
    "cluster-action",
    "idempotent-write",
  ],
};

/**
 * @param {string} type
 * @param {string} name
 */
const resourceOption = (type, name) => ({ [`--${type}`]: type === "cluster" || name });

/** @param {(operations: string[]) => void} showOperations called for each choice of a resource type */
function subjectFields(showOperations) {
  const principal = input({ required: true, placeholder: "alice, or User:alice" });
  const type = select(RESOURCES);
  const name = input({ required: true });
  const host = input({ placeholder: "Any" });
  type.onchange = () => {
    name.disabled = type.value === "cluster";
    showOperations(OPERATIONS[type.value]);
  };
  showOperations(OPERATIONS[type.value]);
  return {
    nodes: [
      fieldRow(field("Principal", principal), field("Host", host)),
      fieldRow(field("Resource type", type), field("Resource name", name)),
    ],
    options: () => ({
      principal: principal.value,
      "--host": host.value || null,
      ...resourceOption(type.value, name.value),
    }),
  };
}

/** @param {() => void} done */
function addAclDialog(done) {
  const boxes = h("div", { class: "toolbar" });
  const subject = subjectFields((names) =>
    fill(
      boxes,
      [...names, "all"].map((name) => checkbox(name, input({ type: "checkbox", value: name }))),
    ),
  );
  const permission = select({ allow: "Allow", deny: "Deny" });
  const pattern = select({ literal: "Literal name, or *", prefixed: "Prefix" });
  formDialog({
    title: "Add ACLs",
    submit: "Add",
    content: [
      subject.nodes,
      fieldRow(field("Permission", permission), field("Pattern", pattern)),
      h("fieldset", {}, h("legend", {}, "Operations"), boxes),
    ],
    async run() {
      const operations = [...boxes.querySelectorAll("input")]
        .filter((box) => box.checked)
        .map((box) => box.value);
      if (operations.length === 0) throw invalid("choose at least one operation");
      const flags = {
        "--deny": permission.value === "deny",
        "--prefix": pattern.value === "prefixed",
      };
      await change(
        "acl add",
        { ...subject.options(), ...flags, "--op": operations },
        "Added the ACLs",
      );
      done();
    },
  });
}

function testAccessDialog() {
  const operation = select({});
  const subject = subjectFields((names) =>
    fill(
      operation,
      names.map((name) => h("option", {}, name)),
    ),
  );
  const outcome = h("div", { class: "stack", role: "status" });
  const { form } = formDialog({
    title: "Test access",
    submit: "Test",
    content: [subject.nodes, field("Operation", operation), outcome],
    async run() {
      const { result, notes } = await command("acl test", {
        ...subject.options(),
        "--op": operation.value,
      });
      /** @type {{allowed: boolean, rule: string, nodes: string[]}[]} */
      const decisions = result.decisions;
      fill(
        outcome,
        decisions.map(({ allowed, rule, nodes }) =>
          notice(
            [
              h(
                "strong",
                {},
                allowed ? "Allowed" : "Denied",
                decisions.length > 1 && ` on ${nodes.join(", ")}`,
              ),
              h("p", {}, rule),
            ],
            allowed ? "good" : "bad",
          ),
        ),
        notes.map((note) => notice(note, "plain")),
      );
      return false;
    },
  });
  form.oninput = () => fill(outcome);
}

/** @param {Acl} acl */
function describe(acl) {
  const resource = `${acl.resource_type} ${acl.pattern === "prefixed" ? "prefix " : ""}${acl.resource_name}`;
  return `${acl.permission} ${acl.principal} ${acl.operation} on ${resource}`;
}

/**
 * @param {Acl} acl
 * @param {() => void} done
 */
function removeAclDialog(acl, done) {
  confirmDialog({
    title: "Remove ACL",
    text: `This removes the rule: ${describe(acl)}. It applies to running clients at once.`,
    submit: "Remove ACL",
    async run() {
      const flags = { "--deny": acl.permission === "deny", "--prefix": acl.pattern === "prefixed" };
      const resource = resourceOption(acl.resource_type, acl.resource_name);
      await change(
        "acl remove",
        {
          principal: acl.principal,
          "--op": acl.operation,
          "--host": acl.host,
          ...resource,
          ...flags,
        },
        "Removed the ACL",
      );
      done();
    },
  });
}

/** @param {Authorizer} authorizer */
function authorizerNotice({ enforced, super_users, allow_everyone_if_no_acl_found }) {
  if (!enforced)
    return notice("The controllers do not enforce ACLs, because authorizer.class.name is not set.");
  const fallback = `A resource without ACLs is ${allow_everyone_if_no_acl_found ? "open to everyone" : "closed to all but super users"}.`;
  return h(
    "p",
    { class: "muted" },
    `${fallback} Super users: ${super_users.join(", ") || "none"}.`,
  );
}

/** @param {import("../lib/view.js").View} view */
export function aclsPage(view) {
  /** @param {Acl} acl */
  const remove = (acl) =>
    Object.hasOwn(RESOURCES, acl.resource_type) &&
    rowButton("Remove", describe(acl), () => removeAclDialog(acl, list.refresh));
  /** @type {import("../lib/view.js").Live} */
  const list = pagedList(view, {
    call: "acls",
    above: (/** @type {Page<Acl> & Authorizer} */ data) => authorizerNotice(data),
    table: ({ rows }) =>
      table(rows, [
        ["Principal", ({ principal }) => principal, "name"],
        [
          "Permission",
          ({ permission }) => badge(permission, permission === "allow" ? "good" : "bad"),
        ],
        ["Operation", ({ operation }) => operation],
        ["Resource", (acl) => acl.resource_type],
        [
          "Name",
          (acl) =>
            h(
              "span",
              { class: "spaced" },
              h("code", {}, acl.resource_name),
              acl.pattern === "prefixed" && badge("prefix"),
            ),
          "name",
        ],
        ["Host", ({ host }) => (host === "*" ? "any" : host)],
        view.canWrite && ["", remove, "row-actions"],
      ]),
    empty: () =>
      emptyState("No ACLs", "An ACL allows or denies a principal an operation on a resource."),
  });
  const actions = [
    button("Test access", testAccessDialog),
    view.canWrite && button("Add ACLs", () => addAclDialog(list.refresh), "primary"),
  ];
  return [
    pageHeader("ACLs", { actions }),
    toolbar(filterBox(view, "Filter by principal or name", list.refresh)),
    list.node,
  ];
}
