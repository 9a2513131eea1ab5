// Types for the parts of noVNC that the dashboard uses. The package has none.
declare module "@novnc/novnc" {
  export default class RFB {
    constructor(target: HTMLElement, socket: WebSocket, options?: { shared?: boolean });
    scaleViewport: boolean;
    background: string;
    focus(): void;
    blur(): void;
    sendCtrlAltDel(): void;
    sendKey(keysym: number, code: string, down: boolean): void;
    toBlob(take: (picture: Blob | null) => void): void;
  }
}
