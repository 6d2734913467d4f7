import { ChevronRight } from 'lucide-preact';
import type { ComponentChildren } from 'preact';
import { useId, useRef, useState } from 'preact/hooks';

export interface Branch<T> { key: string; item: T; children: Branch<T>[] }
interface Line<T> { branch: Branch<T>; level: number; place: number; siblings: number; parent: number; open?: boolean }

interface TreeProps<T> {
  label: string;
  roots: Branch<T>[];
  selected?: string;
  /** Whether a branch is open until the user says otherwise. */
  opens(branch: Branch<T>, level: number): boolean;
  draw(item: T): ComponentChildren;
  /** Returns false for an item that only holds others, which then opens or closes. */
  onSelect(item: T): void | false;
}

/** Keeps the wanted branches whole, and the way to them. */
export function prune<T>(branches: Branch<T>[], wanted: (item: T) => boolean): Branch<T>[] {
  return branches.flatMap(branch => {
    if (wanted(branch.item)) return branch;
    const children = prune(branch.children, wanted);
    return children.length > 0 ? { ...branch, children } : [];
  });
}

const lineHeight = 32, spareLines = 8;

/** A tree for the arrow keys. It draws only the lines in sight, so that thousands cost no more than a screenful. */
export function Tree<T>({ label, roots, selected, opens, draw, onSelect }: TreeProps<T>) {
  const [toggled, setToggled] = useState(new Map<string, boolean>());
  const [activeKey, setActiveKey] = useState(selected);
  const [top, setTop] = useState(0);
  const [box, id] = [useRef<HTMLDivElement>(null), useId()];

  const lines: Line<T>[] = [];
  const unfold = (branches: Branch<T>[], level: number, parent: number) => branches.forEach((branch, place) => {
    const open = branch.children.length > 0 ? toggled.get(branch.key) ?? opens(branch, level) : undefined;
    lines.push({ branch, level, place, siblings: branches.length, parent, open });
    if (open) unfold(branch.children, level + 1, lines.length - 1);
  });
  unfold(roots, 0, 0);
  if (lines.length === 0) return <p class="empty muted">Nothing matches.</p>;

  const active = Math.max(0, lines.findIndex(line => line.branch.key === activeKey));
  const isDrawn = (index: number) => index === active || (index >= top - spareLines && index <= top + innerHeight / lineHeight + spareLines);
  const toggle = (line: Line<T>) => setToggled(new Map(toggled).set(line.branch.key, !line.open));

  function choose(line: Line<T>) {
    setActiveKey(line.branch.key);
    if (onSelect(line.branch.item) === false) toggle(line);
  }

  function move(index: number) {
    const [line, view] = [lines[index], box.current!];
    if (!line) return;
    setActiveKey(line.branch.key);
    view.scrollTop = Math.min(index * lineHeight, Math.max(view.scrollTop, (index + 2) * lineHeight - view.clientHeight));
  }

  function onKeyDown(event: KeyboardEvent) {
    const line = lines[active]!;
    const step = {
      ArrowDown: () => move(active + 1),
      ArrowUp: () => move(active - 1),
      ArrowRight: () => (line.open === false ? toggle(line) : line.open && move(active + 1)),
      ArrowLeft: () => (line.open ? toggle(line) : line.level > 0 && move(line.parent)),
      Home: () => move(0),
      End: () => move(lines.length - 1),
      Enter: () => choose(line),
      ' ': () => choose(line),
    }[event.key];
    if (!step || event.altKey || event.metaKey) return;
    event.preventDefault();
    step();
  }

  return (
    <div ref={box} class="tree" role="tree" aria-label={label} aria-activedescendant={`${id}-${active}`} tabIndex={0}
      onKeyDown={onKeyDown} onScroll={event => setTop(Math.floor(event.currentTarget.scrollTop / lineHeight))}>
      <div style={{ height: `${lines.length * lineHeight}px` }}>
        {lines.flatMap((line, index) => !isDrawn(index) ? [] : (
          <div key={line.branch.key} id={`${id}-${index}`} role="treeitem" data-active={index === active} onClick={() => choose(line)}
            aria-level={line.level + 1} aria-posinset={line.place + 1} aria-setsize={line.siblings} aria-expanded={line.open} aria-selected={line.branch.key === selected}
            style={{ top: `${index * lineHeight}px`, height: `${lineHeight}px`, '--level': line.level }}>
            {line.open === undefined ? <span class="twist" /> : <span class="twist" onClick={event => { event.stopPropagation(); toggle(line); }}><ChevronRight /></span>}
            {draw(line.branch.item)}
          </div>
        ))}
      </div>
    </div>
  );
}
